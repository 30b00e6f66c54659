package io.raftqueue;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitCallTarget;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.raftqueue.internal.net.PeerMessage;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The library's architecture: allowed dependencies between packages, and what the deterministic packages must not use.
 */
class RoomsTest {
    private static final String API = "io.raftqueue";
    private static final String INNER = "io.raftqueue.internal.";
    private static final String REPLICA = INNER + "replica";
    private static final String HTTP = INNER + "http";

    private static final String[] DETERMINISTIC = {INNER + "wire..", INNER + "queue..", INNER + "consensus.."};

    static final JavaClasses CLASSES = new ClassFileImporter()
            .importUrl(RaftQueue.class.getProtectionDomain().getCodeSource().getLocation());

    /** Each package, followed by what it may depend on besides itself, the JDK and annotations. */
    static Stream<Arguments> rooms() {
        return Stream.of(
                room("io.raftqueue.codec..", "com.fasterxml.jackson..", "org.slf4j.."),
                room(INNER + "text.."),
                room(INNER + "access..", INNER + "text..", "org.slf4j.."),
                room(
                        INNER + "tls..",
                        API,
                        INNER + "text..",
                        "javax.net.ssl..",
                        "javax.security.auth.x500..",
                        "org.slf4j.."),
                room(INNER + "httpclient..", INNER + "text..", "javax.net.ssl.."),
                room(INNER + "spi..", API, INNER + "remote..", INNER + "tls.."),
                room(INNER + "wire.."),
                room(INNER + "lifecycle..", "org.slf4j.."),
                room(INNER + "heap.."),
                room(INNER + "queue..", INNER + "text..", INNER + "wire.."),
                room(INNER + "consensus..", INNER + "wire.."),
                room(INNER + "log..", INNER + "heap..", INNER + "wire..", INNER + "consensus..", "org.slf4j.."),
                room(
                        INNER + "net..",
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "tls..",
                        INNER + "wire..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                room(
                        INNER + "membership..",
                        API,
                        INNER + "text..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        "org.slf4j.."),
                room(
                        INNER + "jgroups..",
                        API,
                        INNER + "text..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        "org.jgroups.."),
                room(
                        REPLICA + ".call..",
                        API,
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "queue..",
                        INNER + "log..",
                        INNER + "net..",
                        INNER + "membership..",
                        "org.slf4j.."),
                room(
                        REPLICA + ".status..",
                        API,
                        INNER + "lifecycle..",
                        INNER + "text..",
                        INNER + "tls..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        INNER + "membership..",
                        "org.slf4j.."),
                room(
                        REPLICA,
                        API,
                        INNER + "heap..",
                        INNER + "tls..",
                        INNER + "wire..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        INNER + "membership..",
                        REPLICA + ".call..",
                        REPLICA + ".status..",
                        "org.slf4j.."),
                room(
                        REPLICA + ".offline..",
                        API,
                        INNER + "text..",
                        INNER + "tls..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        INNER + "membership..",
                        REPLICA,
                        "org.slf4j.."),
                room(
                        REPLICA + ".runtime..",
                        API,
                        INNER + "lifecycle..",
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "tls..",
                        INNER + "queue..",
                        INNER + "consensus..",
                        INNER + "log..",
                        INNER + "net..",
                        INNER + "membership..",
                        INNER + "jgroups..",
                        REPLICA,
                        REPLICA + ".call..",
                        REPLICA + ".status..",
                        REPLICA + ".offline..",
                        "org.slf4j.."),
                room(
                        INNER + "node..",
                        API,
                        INNER + "lifecycle..",
                        "io.raftqueue.codec..",
                        INNER + "spi..",
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "tls..",
                        INNER + "queue..",
                        INNER + "replica..",
                        INNER + "remote..",
                        INNER + "net..",
                        INNER + "settings..",
                        "javax.crypto..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                room(INNER + "node.async..", API, INNER + "text..", "org.slf4j.."),
                room(
                        INNER + "node.fetch..",
                        API,
                        "io.raftqueue.codec..",
                        INNER + "node.async..",
                        INNER + "heap..",
                        INNER + "lifecycle..",
                        INNER + "queue..",
                        INNER + "replica..",
                        INNER + "text..",
                        "org.slf4j.."),
                room(
                        INNER + "node.worker..",
                        API,
                        INNER + "node.async..",
                        INNER + "lifecycle..",
                        INNER + "net..",
                        INNER + "queue..",
                        INNER + "replica..",
                        INNER + "text..",
                        "org.slf4j.."),
                room(
                        INNER + "remote..",
                        API,
                        INNER + "lifecycle..",
                        INNER + "access..",
                        INNER + "httpclient..",
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "net..",
                        INNER + "wire..",
                        INNER + "queue..",
                        REPLICA,
                        REPLICA + ".call..",
                        "com.fasterxml.jackson..",
                        "javax.net.ssl..",
                        "org.slf4j.."),
                room("io.raftqueue.testing..", API, INNER + "text..", INNER + "node.."),
                room(INNER + "settings..", API, INNER + "text..", INNER + "queue.."),
                room(
                        "io.raftqueue.jmx..",
                        API,
                        "io.raftqueue.codec..",
                        INNER + "text..",
                        INNER + "settings..",
                        "org.slf4j.."),
                room(
                        "io.raftqueue.http..",
                        API,
                        "io.raftqueue.codec..",
                        HTTP + "..",
                        INNER + "access..",
                        INNER + "spi..",
                        INNER + "text..",
                        INNER + "tls.."),
                room(HTTP, API, INNER + "spi..", INNER + "text.."),
                room(
                        HTTP + ".json..",
                        API,
                        HTTP,
                        "io.raftqueue.codec..",
                        INNER + "settings..",
                        INNER + "text..",
                        "com.fasterxml.jackson.."),
                room(HTTP + ".auth..", API, HTTP, INNER + "access..", INNER + "tls..", "io.undertow.."),
                room(
                        HTTP + ".monitoring..",
                        API,
                        HTTP,
                        HTTP + ".auth..",
                        HTTP + ".json..",
                        INNER + "access..",
                        INNER + "text.."),
                room(
                        HTTP + ".server..",
                        API,
                        HTTP,
                        HTTP + ".auth..",
                        HTTP + ".json..",
                        INNER + "heap..",
                        INNER + "text..",
                        INNER + "tls..",
                        "io.undertow..",
                        "org.xnio..",
                        "org.slf4j.."),
                room(
                        HTTP + ".routes..",
                        API,
                        HTTP + "..",
                        "io.raftqueue.codec..",
                        INNER + "access..",
                        INNER + "remote..",
                        INNER + "settings..",
                        INNER + "spi..",
                        INNER + "text..",
                        "com.fasterxml.jackson.."));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rooms")
    void aRoomKnowsOnlyWhatTheTableSays(String room, List<String> mayKnow) {
        String[] allowed = Stream.concat(
                        Stream.of(
                                room,
                                "java..",
                                "javax.management..",
                                "org.jspecify..",
                                "com.google.errorprone.annotations.."),
                        mayKnow.stream())
                .toArray(String[]::new);
        classes()
                .that()
                .resideInAPackage(room)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(allowed)
                .allowEmptyShould(true)
                .check(CLASSES);
    }

    @Test
    void onlyTheBuildersOfTheApiOpenTheInnerRooms() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .and(DescribedPredicate.not(simpleNameEndingWith("Builder")))
                .and(DescribedPredicate.not(simpleNameEndingWith("NodeDirectory")))
                .should()
                .dependOnClassesThat(resideInAPackage("io.raftqueue..")
                        .and(DescribedPredicate.not(resideInAPackage(API)))
                        .and(DescribedPredicate.not(resideInAnyPackage("io.raftqueue.codec..", INNER + "text.."))))
                .check(CLASSES);
    }

    @Test
    void internalPackagesHaveNoCycles() {
        slices().matching(INNER + "(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void aClientOfTheLibraryNeedsNoEngineAndNoWebServerToReadTheApi() {
        noClasses()
                .that()
                .resideInAPackage(API)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.jgroups..", "io.undertow..", "org.xnio..", "com.fasterxml.jackson..")
                .check(CLASSES);
    }

    /** A peer message without a handler would be dropped silently. */
    @Test
    void everyMessageBetweenMembersIsSeenTo() {
        Stream<String> seenTo = CLASSES.stream()
                .filter(resideInAnyPackage(INNER + "membership..", INNER + "replica.."))
                .flatMap(type -> type.getInstanceofChecks().stream())
                .map(check -> check.getRawType().getName());
        assertThat(seenTo)
                .contains(Stream.of(PeerMessage.class.getPermittedSubclasses())
                        .map(Class::getName)
                        .toArray(String[]::new));
    }

    @Test
    void theReplicaDoesNotKnowTheDirectoryApi() {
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

    /** These methods start a JDK thread that never exits and pins the class loader of an undeployed application. */
    @Test
    void noTimerOfTheJdkIsUsed() {
        noClasses()
                .should()
                .callMethodWhere(calls("orTimeout", "completeOnTimeout", "delayedExecutor"))
                .check(CLASSES);
    }

    @Test
    void deterministicRoomsHaveNoClockChanceThreadsOrFiles() {
        noClasses()
                .that()
                .resideInAnyPackage(DETERMINISTIC)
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
    void deterministicRoomsIterateInAKnownOrder() {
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

    private static Arguments room(String room, String... mayKnow) {
        return Arguments.of(room, List.of(mayKnow));
    }
}
