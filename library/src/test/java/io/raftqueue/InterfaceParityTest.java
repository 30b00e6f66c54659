package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ShortenDelays;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that HTTP and JMX expose what the Java API offers, by looking at which API methods their code calls. A new
 * operation, option or statistic must be exposed in both, or listed here with a reason.
 */
@Tag("deterministic")
@Tag("gate")
class InterfaceParityTest {
    /** Methods, keyed by the reason for the exemption. */
    private static final Map<String, List<String>> JAVA_ONLY = Map.of(
            "a variant of another operation that is exposed",
            List.of(
                    "RaftQueue.asBlockingQueue",
                    "RaftQueue.browse",
                    "RaftQueue.peek",
                    "RaftQueue.progress",
                    "RaftQueue.take",
                    "DeadLetters.browse",
                    "DeadLetters.delete",
                    "DeadLetters.size",
                    "DeadLetters.total"),
            "HTTP and JMX read and change the settings through InternalNode",
            List.of(
                    "RaftNode.configureQueue",
                    "RaftQueue.configure",
                    "RaftQueue.set",
                    "RaftQueue.settings",
                    "RaftQueue.changeSettings"),
            "HTTP and JMX use the SPI, which lets them authorize the dead-letter queue",
            List.of("DeadLetters.redrive", "DeadLetters.browseMoved"),
            "a worker runs on the application's threads",
            List.of("RaftQueue.subscribe"),
            "only programs written for jgroups-raft call it",
            List.of("RaftNode.unwrap"),
            "HTTP and JMX already belong to a node",
            List.of("RaftQueue.node"),
            "remote callers poll the status instead",
            List.of("RaftNode.awaitReady", "RaftQueue.awaitReady"),
            "only the program that started the node closes it",
            List.of("RaftNode.close"));

    private static final Map<String, List<String>> NOT_IN_HTTP = Map.of(
            "the server makes no callbacks",
            List.of("RaftNode.addListener", "RaftNode.removeListener"),
            "an option of the route for settings",
            List.of("RaftQueue.extendTimeToLive"),
            "part of the ack's request",
            List.of("Delivery.setResult"),
            "the routes use JobReceipts, whose results say whether the message was cancelled",
            List.of("Delivery.progress", "Delivery.extend", "Delivery.isCancelled"),
            "part of the status",
            List.of("RaftNode.id"),
            "exposed by GET /metrics, through Metric",
            List.of("QueueStats.putBack"),
            "part of the lease response",
            List.of("Delivery.id", "Delivery.message", "Delivery.leaseRemaining", "Delivery.close"));

    private static final Map<String, List<String>> NOT_IN_JMX = Map.of(
            "operators manage messages, and send single ones, but receive none",
            List.of(
                    "RaftQueue.sendAll",
                    "RaftQueue.submit",
                    "RaftQueue.submitAll",
                    "RaftQueue.poll",
                    "RaftQueue.lease",
                    "RaftQueue.pipelined",
                    "RaftQueue.ack",
                    "RaftQueue.settle"),
            "JMX has no streams",
            List.of("RaftNode.backup"),
            "a property of the handle, not of the queue",
            List.of("RaftQueue.name", "RaftQueue.withTimeout", "RaftQueue.close"));

    @Test
    void httpOffersWhatTheApiOffers() {
        assertThat(missing(
                        "io.raftqueue.internal.http",
                        RaftNode.class,
                        RaftQueue.class,
                        DeadLetters.class,
                        Delivery.class,
                        SendOptions.class,
                        QueueStats.class))
                .as("missing from HTTP: add a route to QueueRoutes, DeliveryRoutes or AdminRoutes, or list a "
                        + "reason")
                .containsExactlyInAnyOrderElementsOf(names(JAVA_ONLY, NOT_IN_HTTP));
    }

    @Test
    void jmxOffersWhatTheApiOffers() {
        assertThat(missing("io.raftqueue.jmx", RaftNode.class, RaftQueue.class, DeadLetters.class, QueueStats.class))
                .as("missing from JMX: add it to QueueMXBean or NodeMXBean, or list a reason")
                .containsExactlyInAnyOrderElementsOf(names(JAVA_ONLY, NOT_IN_JMX));
    }

    @Test
    void theApiSubmitsEveryCommand() {
        assertThat(ArchitectureTest.CLASSES.stream()
                        .filter(type -> type.isRecord() && type.isAssignableTo(Command.class))
                        // The leader submits it for the setting deadLetterQueue, and its own package builds it.
                        .filter(type -> !type.isEquivalentTo(MoveDeadLetters.class))
                        // Likewise, for a running redrive.
                        .filter(type -> !type.isEquivalentTo(RedriveStep.class))
                        // The leader submits it after its machine has slept.
                        .filter(type -> !type.isEquivalentTo(ShortenDelays.class))
                        .filter(type -> type.getConstructorCallsToSelf().stream()
                                .allMatch(call ->
                                        call.getOriginOwner().getPackage().equals(type.getPackage()))))
                .as("commands that the API never submits: expose them in RaftNode, RaftQueue or DeadLetters")
                .isEmpty();
    }

    private static List<String> names(Map<String, List<String>> first, Map<String, List<String>> second) {
        return Stream.of(first, second)
                .flatMap(each -> each.values().stream())
                .flatMap(List::stream)
                .toList();
    }

    private static Set<String> missing(String packageName, Class<?>... api) {
        Set<String> missing = Stream.of(api)
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                .filter(method -> !method.getName().matches("equals|hashCode|toString"))
                .map(method -> name(method.getDeclaringClass().getSimpleName(), method.getName()))
                .collect(Collectors.toCollection(TreeSet::new));
        ArchitectureTest.CLASSES.stream()
                .filter(type -> type.getPackageName().startsWith(packageName))
                .flatMap(type -> Stream.concat(
                        type.getMethodCallsFromSelf().stream(), type.getMethodReferencesFromSelf().stream()))
                .map(call -> name(call.getTargetOwner().getSimpleName(), call.getName()))
                .forEach(missing::remove);
        return missing;
    }

    /**
     * Treats the async form of a method as the same operation, and a {@link Settlement} as the matching method of a
     * delivery.
     */
    private static String name(String type, String method) {
        String name = type.replace("Settlement", "Delivery").replace("InternalNode", "RaftNode") + "."
                + method.replaceFirst("Async$", "");
        return name.equals("RaftNode.queueChanges") ? "RaftNode.queues" : name; // the same list, incrementally
    }
}
