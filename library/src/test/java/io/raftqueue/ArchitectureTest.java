package io.raftqueue;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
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
import java.util.stream.Stream;
import org.jgroups.JChannel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The library's architecture: allowed dependencies between packages, and what the deterministic packages must not use.
 */
@Tag("deterministic")
class ArchitectureTest {
    private static final String API = "io.raftqueue";
    private static final String INTERNAL = "io.raftqueue.internal.";
    private static final String REPLICA = INTERNAL + "replica";
    private static final String BACKEND = INTERNAL + "backend..";
    private static final String REMOTE = INTERNAL + "remote";
    private static final String HTTP = INTERNAL + "http";
    private static final String DEAD_LETTERS = INTERNAL + "deadletter..";
    private static final String HEALTH = INTERNAL + "health..";
    private static final String PLATFORM = INTERNAL + "platform..";
    private static final String TIME = INTERNAL + "time..";

    private static final String[] DETERMINISTIC = {
        INTERNAL + "wire..",
        INTERNAL + "packed..",
        INTERNAL + "command..",
        INTERNAL + "queue..",
        INTERNAL + "consensus.."
    };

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

    /** Each package, followed by what it may depend on besides itself, the JDK and annotations. */
    static Stream<Arguments> dependencyRules() {
        return Stream.of(
                rule("io.raftqueue.codec..", INTERNAL + "codec..", "com.fasterxml.jackson..", "org.slf4j.."),
                rule(INTERNAL + "codec..", "com.fasterxml.jackson..", "org.slf4j.."),
                rule(INTERNAL + "text.."),
                rule(INTERNAL + "access..", API, PLATFORM, INTERNAL + "text..", "javax.crypto..", "org.slf4j.."),
                rule(
                        INTERNAL + "tls..",
                        API,
                        INTERNAL + "text..",
                        "javax.net.ssl..",
                        "javax.security.auth.x500..",
                        "org.slf4j.."),
                rule(INTERNAL + "httpclient..", TIME, INTERNAL + "text..", "javax.net.ssl.."),
                rule(
                        INTERNAL + "spi..",
                        REMOTE,
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        API,
                        "io.raftqueue.codec..",
                        INTERNAL + "command..",
                        INTERNAL + "settings..",
                        INTERNAL + "tls.."),
                rule(
                        DEAD_LETTERS,
                        API,
                        TIME,
                        "io.raftqueue.codec..",
                        INTERNAL + "command..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        "com.fasterxml.jackson..",
                        "org.slf4j.."),
                rule(
                        HEALTH,
                        TIME,
                        API,
                        INTERNAL + "lifecycle..",
                        "io.raftqueue.codec..",
                        INTERNAL + "command..",
                        INTERNAL + "settings..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        "org.slf4j.."),
                rule(INTERNAL + "wire.."),
                rule(TIME),
                rule(PLATFORM),
                rule(INTERNAL + "lifecycle..", "org.slf4j.."),
                rule(INTERNAL + "heap..", TIME),
                rule(INTERNAL + "packed..", INTERNAL + "wire.."),
                rule(INTERNAL + "command..", INTERNAL + "text..", INTERNAL + "wire.."),
                rule(
                        INTERNAL + "queue..",
                        INTERNAL + "command..",
                        INTERNAL + "packed..",
                        INTERNAL + "text..",
                        INTERNAL + "wire.."),
                rule(
                        BACKEND,
                        API,
                        TIME,
                        INTERNAL + "command..",
                        INTERNAL + "heap..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "text..",
                        "org.slf4j.."),
                rule(INTERNAL + "consensus..", INTERNAL + "wire.."),
                rule(
                        INTERNAL + "log..",
                        PLATFORM,
                        INTERNAL + "heap..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "wire..",
                        INTERNAL + "consensus..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "net..",
                        BACKEND,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        INTERNAL + "wire..",
                        INTERNAL + "command..",
                        INTERNAL + "consensus..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "membership..",
                        BACKEND,
                        INTERNAL + "spi..",
                        API,
                        INTERNAL + "text..",
                        INTERNAL + "command..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "jgroups..",
                        BACKEND,
                        INTERNAL + "settings..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "tls..",
                        INTERNAL + "wire..",
                        INTERNAL + "command..",
                        "javax.management..",
                        "javax.xml.parsers..",
                        "org.xml.sax..",
                        "org.slf4j..",
                        API,
                        INTERNAL + "text..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        "org.jgroups.."),
                rule(
                        REPLICA + ".capacity..",
                        BACKEND,
                        API,
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "command..",
                        INTERNAL + "queue..",
                        INTERNAL + "net..",
                        "org.slf4j.."),
                rule(
                        REPLICA + ".call..",
                        REPLICA + ".capacity..",
                        BACKEND,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "command..",
                        INTERNAL + "queue..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        INTERNAL + "membership..",
                        "org.slf4j.."),
                rule(
                        REPLICA + ".status..",
                        TIME,
                        INTERNAL + "spi..",
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        INTERNAL + "command..",
                        INTERNAL + "queue..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        INTERNAL + "membership..",
                        "org.slf4j.."),
                rule(
                        REPLICA,
                        BACKEND,
                        INTERNAL + "spi..",
                        TIME,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "text..",
                        INTERNAL + "heap..",
                        INTERNAL + "tls..",
                        INTERNAL + "wire..",
                        INTERNAL + "command..",
                        INTERNAL + "queue..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        INTERNAL + "membership..",
                        REPLICA + ".call..",
                        REPLICA + ".capacity..",
                        REPLICA + ".status..",
                        "org.slf4j.."),
                rule(
                        REPLICA + ".offline..",
                        INTERNAL + "jgroups.stack..",
                        PLATFORM,
                        API,
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        INTERNAL + "command..",
                        INTERNAL + "queue..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        INTERNAL + "membership..",
                        REPLICA,
                        "org.slf4j.."),
                rule(
                        REPLICA + ".runtime..",
                        BACKEND,
                        INTERNAL + "spi..",
                        TIME,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        INTERNAL + "command..",
                        INTERNAL + "consensus..",
                        INTERNAL + "log..",
                        INTERNAL + "net..",
                        INTERNAL + "membership..",
                        INTERNAL + "jgroups..",
                        REPLICA,
                        REPLICA + ".call..",
                        REPLICA + ".capacity..",
                        REPLICA + ".status..",
                        REPLICA + ".offline..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "node..",
                        DEAD_LETTERS,
                        BACKEND,
                        REMOTE,
                        REMOTE + ".client..",
                        PLATFORM,
                        TIME,
                        API,
                        INTERNAL + "lifecycle..",
                        "io.raftqueue.codec..",
                        INTERNAL + "codec..",
                        INTERNAL + "spi..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "command..",
                        INTERNAL + "httpclient..",
                        INTERNAL + "settings..",
                        INTERNAL + "tls..",
                        "com.fasterxml.jackson..",
                        "javax.crypto..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "node.async..",
                        BACKEND,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "text..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "node.fetch..",
                        BACKEND,
                        TIME,
                        API,
                        "io.raftqueue.codec..",
                        INTERNAL + "node.async..",
                        INTERNAL + "heap..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "command..",
                        INTERNAL + "text..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "node.worker..",
                        BACKEND,
                        TIME,
                        API,
                        INTERNAL + "heap..",
                        INTERNAL + "node.async..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "command..",
                        INTERNAL + "text..",
                        "org.slf4j.."),
                rule(
                        REMOTE,
                        BACKEND,
                        API,
                        INTERNAL + "access..",
                        INTERNAL + "text..",
                        INTERNAL + "wire..",
                        INTERNAL + "command.."),
                rule(
                        REMOTE + ".server..",
                        INTERNAL + "heap..",
                        BACKEND,
                        INTERNAL + "spi..",
                        TIME,
                        API,
                        REMOTE,
                        INTERNAL + "access..",
                        INTERNAL + "text..",
                        INTERNAL + "command..",
                        REPLICA),
                rule(
                        REMOTE + ".client..",
                        BACKEND,
                        TIME,
                        REMOTE,
                        API,
                        INTERNAL + "lifecycle..",
                        INTERNAL + "access..",
                        INTERNAL + "httpclient..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "wire..",
                        INTERNAL + "command..",
                        "com.fasterxml.jackson..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                rule(
                        INTERNAL + "member..",
                        HEALTH,
                        DEAD_LETTERS,
                        API,
                        TIME,
                        BACKEND,
                        "io.raftqueue.codec..",
                        REMOTE + ".server..",
                        INTERNAL + "command..",
                        INTERNAL + "heap..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "node..",
                        INTERNAL + "queue..",
                        INTERNAL + "replica..",
                        INTERNAL + "settings..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        "org.slf4j.."),
                rule(
                        "io.raftqueue.testing..",
                        API,
                        "io.raftqueue.codec..",
                        PLATFORM,
                        TIME,
                        REPLICA + ".runtime..",
                        INTERNAL + "heap..",
                        INTERNAL + "member..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        INTERNAL + "node.."),
                rule(INTERNAL + "settings..", API, INTERNAL + "text..", INTERNAL + "command.."),
                rule(
                        "io.raftqueue.jmx..",
                        HEALTH,
                        DEAD_LETTERS,
                        API,
                        HTTP + ".json..",
                        "io.raftqueue.codec..",
                        INTERNAL + "access..",
                        INTERNAL + "text..",
                        INTERNAL + "settings..",
                        INTERNAL + "spi..",
                        "org.slf4j.."),
                rule(
                        "io.raftqueue.http..",
                        API,
                        "io.raftqueue.codec..",
                        HTTP + "..",
                        INTERNAL + "access..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        INTERNAL + "tls.."),
                rule(HTTP, API, INTERNAL + "access..", INTERNAL + "spi..", INTERNAL + "text.."),
                rule(
                        HTTP + ".json..",
                        INTERNAL + "spi..",
                        API,
                        HTTP,
                        "io.raftqueue.codec..",
                        INTERNAL + "settings..",
                        INTERNAL + "text..",
                        "com.fasterxml.jackson.."),
                rule(
                        HTTP + ".auth..",
                        API,
                        HTTP,
                        INTERNAL + "access..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        "io.undertow.."),
                rule(
                        HTTP + ".monitoring..",
                        HEALTH,
                        API,
                        HTTP,
                        HTTP + ".auth..",
                        HTTP + ".json..",
                        "io.raftqueue.codec..",
                        INTERNAL + "access..",
                        INTERNAL + "command..",
                        INTERNAL + "settings..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        INTERNAL + "wire..",
                        "com.fasterxml.jackson..",
                        "org.slf4j.."),
                rule(
                        HTTP + ".server..",
                        API,
                        HTTP,
                        HTTP + ".auth..",
                        HTTP + ".json..",
                        INTERNAL + "heap..",
                        INTERNAL + "text..",
                        INTERNAL + "tls..",
                        "io.undertow..",
                        "org.xnio..",
                        "org.slf4j.."),
                rule(
                        HTTP + ".sqs..",
                        API,
                        HTTP,
                        HTTP + ".auth..",
                        HTTP + ".json..",
                        HTTP + ".server..",
                        INTERNAL + "access..",
                        INTERNAL + "command..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        "com.fasterxml.jackson.."),
                rule(
                        HTTP + ".routes..",
                        HEALTH,
                        DEAD_LETTERS,
                        TIME,
                        REMOTE,
                        API,
                        HTTP + "..",
                        "io.raftqueue.codec..",
                        INTERNAL + "access..",
                        INTERNAL + "lifecycle..",
                        INTERNAL + "command..",
                        INTERNAL + "settings..",
                        INTERNAL + "spi..",
                        INTERNAL + "text..",
                        "com.fasterxml.jackson.."));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("dependencyRules")
    void packageHasOnlyAllowedDependencies(String packageName, List<String> dependencies) {
        String[] allowed = Stream.concat(
                        Stream.of(
                                packageName,
                                "java..",
                                "javax.management..",
                                "org.jspecify..",
                                "com.google.errorprone.annotations.."),
                        dependencies.stream())
                .toArray(String[]::new);
        classes()
                .that()
                .resideInAPackage(packageName)
                .should()
                .onlyDependOnClassesThat(resideInAnyPackage(allowed).or(THREADS))
                .allowEmptyShould(true)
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
                        .and(DescribedPredicate.not(
                                resideInAnyPackage(API, INTERNAL + "spi..").or(THREADS))))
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
                        .and(DescribedPredicate.not(resideInAnyPackage("io.raftqueue.codec..", INTERNAL + "text.."))))
                .check(CLASSES);
    }

    /** Follows references through all packages, because a rule for each package allows detours through the API and the SPI. */
    @Test
    void theClientReachesNoPartOfAMember() {
        DescribedPredicate<JavaClass> client = belongToAnyOf(RaftQueueClientBuilder.class, ConnectedQueueBuilder.class)
                .or(resideInAnyPackage(BACKEND, REMOTE, REMOTE + ".client..", INTERNAL + "node.."));
        DescribedPredicate<JavaClass> member = resideInAnyPackage(
                INTERNAL + "queue..",
                INTERNAL + "log..",
                INTERNAL + "consensus..",
                REPLICA + "..",
                INTERNAL + "member..",
                INTERNAL + "membership..",
                INTERNAL + "net..",
                INTERNAL + "jgroups..",
                REMOTE + ".server..");

        assertThat(paths(client, member)).isEmpty();
        assertThat(paths(belongToAnyOf(RaftNodeBuilder.class), resideInAPackage(INTERNAL + "log..")))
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
                .filter(resideInAnyPackage(INTERNAL + "membership..", INTERNAL + "replica.."))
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
                .that()
                .resideInAPackage(REPLICA + "..")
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
        String creation = "java\\.(lang\\.Thread|util\\.Timer|util\\.concurrent\\.ForkJoinWorkerThread)\\.<init>.*"
                + "|java\\..*\\.(defaultThreadFactory|defaultForkJoinWorkerThreadFactory|commonPool|parallelStream).*"
                + "|java\\..*(Executors\\.new|(PoolExecutor|ForkJoinPool)\\.<init>)(?!.*ThreadFactory).*"
                + "|java\\..*\\.Complet\\w+\\.\\w+Async\\((?!.*Executor).*";
        assertThat(CLASSES.stream()
                        .filter(THREADS.negate())
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .filter(access -> access.getTarget().getFullName().matches(creation))
                        .map(JavaAccess::getDescription))
                .isEmpty();
        noClasses()
                .that()
                .resideInAnyPackage(DETERMINISTIC)
                .should()
                .dependOnClassesThat(THREADS)
                .check(CLASSES);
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
        noClasses()
                .that()
                .resideInAPackage(INTERNAL + ".")
                .and()
                .resideOutsideOfPackages(
                        TIME,
                        HTTP + "..",
                        INTERNAL + "net..",
                        INTERNAL + "jgroups.stack..",
                        INTERNAL + "tls..",
                        INTERNAL + "log.disk..",
                        PLATFORM,
                        REPLICA + ".offline..")
                .should(new ArchCondition<JavaClass>("use the machine's clock") {
                    @Override
                    public void check(JavaClass type, ConditionEvents events) {
                        type.getAccessesFromSelf().stream()
                                .filter(ArchitectureTest::usesRealTime)
                                .filter(access -> !REAL_TIME.contains(type.getSimpleName() + " " + access.getName()))
                                .forEach(access ->
                                        events.add(SimpleConditionEvent.satisfied(access, access.getDescription())));
                    }
                })
                .check(CLASSES);
    }

    private static boolean usesRealTime(JavaAccess<?> access) {
        String target = access.getTarget().getFullName();
        return target.matches("java\\.lang\\.System\\.(nanoTime|currentTimeMillis)\\(.*"
                + "|java\\.time\\.(\\w+\\.now|Clock\\.system|InstantSource\\.system).*"
                + "|java\\..*\\.(sleep|timedWait|timedJoin|parkNanos|parkUntil|awaitNanos|awaitUntil)\\(.*"
                + "|(java\\.lang\\.Thread\\.join|.*\\.wait)\\(long.*"
                + "|java\\..*\\.(get|poll|offer|await|awaitTermination|tryLock|tryAcquire)\\(.*TimeUnit\\)"
                + "|java\\.util\\.(Timer|Date|concurrent\\.ScheduledThreadPoolExecutor)\\.<init>.*"
                + "|java\\.util\\.concurrent\\.Executors\\.new\\w*Scheduled.*"
                + "|.*\\.(Clock\\.SYSTEM|Timing\\.DEFAULT)");
    }

    @Test
    void deterministicPackagesUseNoClockRandomnessThreadsOrFiles() {
        noClasses()
                .that()
                .resideInAnyPackage(DETERMINISTIC)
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
                .that()
                .resideInAnyPackage(DETERMINISTIC)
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

    private static Arguments rule(String packageName, String... dependencies) {
        return Arguments.of(packageName, List.of(dependencies));
    }
}
