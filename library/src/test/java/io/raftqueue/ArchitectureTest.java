package io.raftqueue;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jgroups.JChannel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The library's architecture: allowed dependencies between packages, and what the deterministic packages must not use.
 */
@Tag("deterministic")
class ArchitectureTest {
    private static final String API = "io.raftqueue";
    private static final String INTERNAL = "io.raftqueue.internal.";

    /** Each folder of {@code internal}, and the others that it may use. Inside a folder, packages have no cycles. */
    private static final String FOLDERS = """
            member  | engine node model base
            http    | model base
            node    | client model base
            engine  | model base
            client  | model base
            model   | base
            base    | ''
            # Only the name of a transport, which users have in their stacks.
            jgroups | engine
            """;

    /** The public packages beside the API, and what they may use of {@code internal}. */
    private static final String ADAPTERS = """
            codec   | base.codec base.lifecycle
            http    | http model base
            jmx     | http.json model base
            testing | member node engine.replica.runtime model base
            """;

    /** The pure packages, and all that they may use besides the JDK. */
    private static final String PURE = """
            engine.queue     | model.command engine.packed base.text base.wire
            engine.consensus | base.wire
            engine.packed    | base.wire
            model.command    | base.text base.wire
            base.wire        | ''
            """;

    /** Each library, and the only packages of {@code internal} that may use it. */
    private static final String LIBRARIES = """
            org.jgroups           | engine.jgroups jgroups
            io.undertow           | http.server http.auth
            org.xnio              | http.server
            com.fasterxml.jackson | http node client model.deadletter base.codec
            """;

    private static final DescribedPredicate<JavaClass> DETERMINISTIC = internal(PURE.replaceAll("\\|.*", ""));

    /** The uses of real time that remain, as class and member: defaults, the lifetime of threads, and waits for memory or DNS. */
    private static final Set<String> REAL_TIME = Set.of(
            "Timing SYSTEM",
            "Timing DEFAULT",
            "ReplicaStack join",
            "ReplicaStack awaitTermination",
            "OwnAddress SYSTEM",
            "Handoff poll",
            "HealthMonitor SYSTEM",
            "Supervisor sleep");

    /** Stands in for the constructors of {@link Thread}, so it is allowed wherever they would be. */
    private static final DescribedPredicate<JavaClass> THREADS = belongToAnyOf(DaemonThreads.class);

    static final JavaClasses CLASSES = new ClassFileImporter()
            .importUrl(RaftQueue.class.getProtectionDomain().getCodeSource().getLocation());

    /** Matches the classes in these packages of {@code internal}, and in their subpackages. */
    private static DescribedPredicate<JavaClass> internal(String names) {
        return resideInAnyPackage(Stream.of(names.strip().split("\\s+"))
                .map(name -> INTERNAL + name + "..")
                .toArray(String[]::new));
    }

    private static void assertUsesOnly(DescribedPredicate<JavaClass> origin, DescribedPredicate<JavaClass> allowed) {
        classes()
                .that(origin)
                .should()
                .onlyDependOnClassesThat(allowed.or(origin)
                        .or(resideInAnyPackage("java..", "org.jspecify..", "com.google.errorprone.annotations..")))
                .check(CLASSES);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = FOLDERS)
    void folderUsesOnlyThoseBelowIt(String folder, String below) {
        assertUsesOnly(
                internal(folder),
                internal(folder + " " + below)
                        .or(resideInAnyPackage(API, API + ".codec"))
                        .or(resideOutsideOfPackage(API + "..")));
    }

    @Test
    void everyFolderHasARule() {
        classes()
                .that()
                .resideInAPackage(INTERNAL + ".")
                .should(be(internal(FOLDERS.replaceAll("[|#].*", ""))))
                .check(CLASSES);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = ADAPTERS)
    void adapterUsesOnlyItsPackages(String adapter, String packages) {
        assertUsesOnly(
                resideInAPackage(API + "." + adapter),
                internal(packages)
                        .or(resideInAnyPackage(
                                API, API + ".codec", "javax.management..", "com.fasterxml.jackson..", "org.slf4j..")));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = PURE)
    void purePackageUsesOnlyItsPackages(String name, String packages) {
        assertUsesOnly(internal(name), internal(name + " " + packages));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = LIBRARIES)
    void libraryIsUsedOnlyByItsOwners(String library, String owners) {
        noClasses()
                .that()
                .resideInAPackage(INTERNAL + ".")
                .and(DescribedPredicate.not(internal(owners)))
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library + "..")
                .check(CLASSES);
    }

    /** The metrics report what the released records cannot carry, so they may also use the SPI. */
    @Test
    void onlyBuildersDependOnInternalPackages() {
        DescribedPredicate<JavaClass> metrics =
                belongToAnyOf(Metric.class, MetricsBinding.class, CounterBaselines.class);
        noClasses()
                .that(metrics)
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftqueue..")
                        .and(DescribedPredicate.not(resideInAnyPackage(API, INTERNAL + "model.spi..")
                                .or(THREADS))))
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage(API)
                .and(DescribedPredicate.not(metrics))
                .and(DescribedPredicate.not(simpleNameEndingWith("Builder")))
                .and(DescribedPredicate.not(simpleNameEndingWith("NodeDirectory")))
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftqueue..")
                        .and(DescribedPredicate.not(resideInAPackage(API)))
                        .and(DescribedPredicate.not(
                                resideInAnyPackage("io.raftqueue.codec..", INTERNAL + "base.text.."))))
                .check(CLASSES);
    }

    /** Follows references through all packages, because a rule for each package allows detours through the API and the SPI. */
    @Test
    void theClientReachesNoPartOfAMember() {
        DescribedPredicate<JavaClass> client = belongToAnyOf(RaftQueueClientBuilder.class, ConnectedQueueBuilder.class)
                .or(internal("node client model"));

        assertThat(paths(client, internal("member engine"))).isEmpty();
        assertThat(paths(belongToAnyOf(RaftNodeBuilder.class), internal("engine.log")))
                .as("the search finds indirect references")
                .isNotEmpty();
    }

    /** Returns a shortest chain of references to each class in {@code to} that is the first of them on its chain. */
    private static List<String> paths(DescribedPredicate<JavaClass> from, DescribedPredicate<JavaClass> to) {
        Map<JavaClass, String> reached = new HashMap<>();
        CLASSES.that(from).forEach(root -> reached.put(root, root.getName()));
        var pending = new ArrayDeque<>(reached.keySet());
        List<String> found = new ArrayList<>();
        while (!pending.isEmpty()) {
            JavaClass origin = pending.remove();
            if (to.test(origin)) {
                found.add(reached.get(origin));
                continue;
            }
            for (Dependency dependency : origin.getDirectDependenciesFromSelf()) {
                JavaClass target = dependency.getTargetClass().getBaseComponentType();
                if (CLASSES.contain(target.getName())
                        && !isFactoryOfMembers(origin, target)
                        && reached.putIfAbsent(target, reached.get(origin) + " -> " + target.getName()) == null) {
                    pending.add(target);
                }
            }
        }
        return found;
    }

    /** The interfaces that a client implements also have the static methods with which an application starts a member. */
    private static boolean isFactoryOfMembers(JavaClass origin, JavaClass target) {
        return (origin.isEquivalentTo(RaftNode.class) && target.isEquivalentTo(RaftNodeBuilder.class))
                || (origin.isEquivalentTo(RaftQueue.class) && target.isEquivalentTo(RaftQueueBuilder.class));
    }

    @Test
    void internalPackagesHaveNoCycles() {
        slices().matching(INTERNAL + "(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void apiDependsOnNoThirdPartyLibrary() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .should()
                .dependOnClassesThat(JavaClass.Predicates.resideInAnyPackage(
                                "org.jgroups..", "io.undertow..", "org.xnio..", "com.fasterxml.jackson..")
                        .and(DescribedPredicate.not(JavaClass.Predicates.type(JChannel.class))))
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage(API)
                .and()
                .doNotBelongToAnyOf(RaftNodeBuilder.class, RaftQueueBuilder.class)
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(JChannel.class)
                .check(CLASSES);
    }

    /** A peer message without a handler would be dropped silently. */
    @Test
    void everyPeerMessageIsHandled() {
        Stream<String> handled = CLASSES.stream()
                .filter(internal("engine.membership engine.replica"))
                .flatMap(type -> type.getInstanceofChecks().stream())
                .map(check -> check.getRawType().getName());
        assertThat(handled)
                .contains(Stream.of(PeerMessage.class, PeerMessage.Untagged.class)
                        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                        .filter(Class::isRecord)
                        .map(Class::getName)
                        .toArray(String[]::new));
    }

    @Test
    void replicaDoesNotDependOnNodeDirectory() {
        noClasses()
                .that(internal("engine.replica"))
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io\\.raftqueue\\.NodeDirectory(\\$.*)?")
                .check(CLASSES);
    }

    @Test
    void javaSerializationIsUsedNowhere() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(ObjectInputStream.class, ObjectOutputStream.class)
                .check(CLASSES);
    }

    /** Any other thread would inherit the thread-local values of the request that causes its creation. */
    @Test
    void threadsHaveOneOwner() {
        Predicate<JavaAccess<?>> createsThread =
                targets("java\\.(lang\\.Thread|util\\.Timer|util\\.concurrent\\.ForkJoinWorkerThread)\\.<init>.*"
                        + "|java\\..*\\.(defaultThreadFactory|defaultForkJoinWorkerThreadFactory|commonPool|parallelStream).*"
                        + "|java\\..*(Executors\\.new|(PoolExecutor|ForkJoinPool)\\.<init>)(?!.*ThreadFactory).*"
                        + "|java\\..*\\.Complet\\w+\\.\\w+Async\\((?!.*Executor).*");
        assertThat(CLASSES.stream()
                        .filter(THREADS.negate())
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(createsThread)
                        .map(JavaAccess::getDescription))
                .isEmpty();
    }

    /** These methods start a JDK thread that never exits and pins the class loader of an undeployed application. */
    @Test
    void noTimerOfTheJdkIsUsed() {
        noClasses()
                .should()
                .callMethodWhere(calls("orTimeout", "completeOnTimeout", "delayedExecutor"))
                .check(CLASSES);
    }

    /**
     * A test controls a node or a client only if all of its time comes from the injected clock. The exceptions are the
     * servers and transports, whose sockets time out in real time, and the commands that run without a node.
     */
    @Test
    void nodesAndClientsUseOnlyTheirInjectedClock() {
        Predicate<JavaAccess<?>> usesRealTime = usesRealTime();
        noClasses()
                .that()
                .resideInAPackage(INTERNAL + ".")
                .and(DescribedPredicate.not(
                        internal("http base.time base.tls base.platform engine.net engine.jgroups.stack"
                                + " engine.log.disk engine.replica.offline")))
                .should(new ArchCondition<JavaClass>("use the machine's clock") {
                    @Override
                    public void check(JavaClass type, ConditionEvents events) {
                        type.getAccessesFromSelf().stream()
                                .filter(usesRealTime)
                                .filter(access -> !REAL_TIME.contains(type.getSimpleName() + " " + access.getName()))
                                .forEach(access ->
                                        events.add(SimpleConditionEvent.satisfied(access, access.getDescription())));
                    }
                })
                .check(CLASSES);
    }

    private static Predicate<JavaAccess<?>> usesRealTime() {
        return targets("java\\.lang\\.System\\.(nanoTime|currentTimeMillis)\\(.*"
                + "|java\\.time\\.(\\w+\\.now|Clock\\.system|InstantSource\\.system).*"
                + "|java\\..*\\.(sleep|timedWait|timedJoin|parkNanos|parkUntil|awaitNanos|awaitUntil)\\(.*"
                + "|(java\\.lang\\.Thread\\.join|.*\\.wait)\\(long.*"
                + "|java\\..*\\.(get|poll|offer|await|awaitTermination|tryLock|tryAcquire)\\(.*TimeUnit\\)"
                + "|java\\.util\\.(Timer|Date|concurrent\\.ScheduledThreadPoolExecutor)\\.<init>.*"
                + "|java\\.util\\.concurrent\\.Executors\\.new\\w*Scheduled.*"
                + "|.*\\.(Clock\\.SYSTEM|Timing\\.DEFAULT)");
    }

    /** Matches each distinct target only once, because the library has far more accesses than targets. */
    private static Predicate<JavaAccess<?>> targets(String regex) {
        Predicate<String> pattern = Pattern.compile(regex).asMatchPredicate();
        Map<String, Boolean> matches = new HashMap<>();
        return access -> matches.computeIfAbsent(access.getTarget().getFullName(), pattern::test);
    }

    @Test
    void deterministicPackagesUseNoClockRandomnessThreadsOrFiles() {
        noClasses()
                .that(DETERMINISTIC)
                .or()
                .haveNameMatching(
                        ".*\\.worker\\.(WorkerMachine|Invocation|InvocationBuffer|Suspects|Prefetch|Settlements|Duplicates|Deadline"
                                + "|RequestSizing|LeaseRequests|LeaseExtensions|HandlerTasks|AckPacing)(\\$.*)?")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.time\\.(Clock|InstantSource)"
                        + "|java\\.util\\.(Random|SplittableRandom|Timer|TimerTask|Date|Calendar)"
                        + "|java\\.security\\.SecureRandom"
                        + "|java\\.util\\.concurrent\\.(.*Executor.*|.*Thread.*|ForkJoin.*|CompletableFuture|locks\\..*)"
                        + "|java\\.lang\\.(Thread|ProcessHandle)|java\\.nio\\.(file|channels)\\..*"
                        + "|java\\.io\\.(File|RandomAccessFile).*|java\\.net\\..*")
                .orShould()
                .callMethodWhere(calls("currentTimeMillis", "nanoTime", "randomUUID", "now", "identityHashCode"))
                .orShould()
                .callMethod(Math.class, "random")
                .check(CLASSES);
    }

    @Test
    void deterministicPackagesIterateInStableOrder() {
        // The iteration order of Set.of, Map.of and their copies differs between JVM runs; empty ones are harmless.
        noClasses()
                .that(DETERMINISTIC)
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java\\.util\\.(HashMap|HashSet|IdentityHashMap|WeakHashMap)"
                        + "|java\\.util\\.concurrent\\.ConcurrentHashMap")
                .orShould()
                .callMethodWhere(calls("of", "ofEntries", "copyOf", "toSet", "toMap", "toUnmodifiableSet", "groupingBy")
                        .and(onUnorderedTypes())
                        .and(withArguments()))
                .check(CLASSES);
    }

    private static DescribedPredicate<JavaCall<? extends CodeUnitCallTarget>> calls(String... names) {
        Set<String> wanted = Set.of(names);
        return DescribedPredicate.describe(
                "calls " + wanted, call -> wanted.contains(call.getTarget().getName()));
    }

    private static DescribedPredicate<JavaCall<? extends CodeUnitCallTarget>> onUnorderedTypes() {
        Set<String> owners = Set.of("java.util.Set", "java.util.Map", "java.util.stream.Collectors");
        return DescribedPredicate.describe(
                "of an unordered type",
                call -> owners.contains(call.getTargetOwner().getName()));
    }

    private static DescribedPredicate<JavaCall<? extends CodeUnitCallTarget>> withArguments() {
        return DescribedPredicate.describe(
                "with arguments",
                call -> !call.getTarget().getRawParameterTypes().isEmpty());
    }
}
