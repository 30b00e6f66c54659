package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * What the API offers, HTTP and JMX offer too: their code calls it. Whoever adds an operation, an option or a figure gives it to
 * both, or says here why not.
 */
class DoorsTest {
    /** By reason. */
    private static final Map<String, List<String>> FOR_JAVA_ONLY = Map.of(
            "it is a form of something else that is offered",
            List.of(
                    "RaftQueue.asBlockingQueue",
                    "RaftQueue.browse",
                    "RaftQueue.configure",
                    "RaftQueue.peek",
                    "RaftQueue.size",
                    "RaftQueue.take",
                    "DeadLetters.browse",
                    "DeadLetters.delete",
                    "DeadLetters.size"),
            "a worker is threads of a program",
            List.of("RaftQueue.subscribe"),
            "programs for jgroups-raft call it",
            List.of("RaftNode.unwrap"),
            "both are doors of the node",
            List.of("RaftQueue.node"),
            "the status tells it, and whoever waits asks again",
            List.of("RaftNode.awaitReady", "RaftQueue.awaitReady"),
            "only the program that started the node ends it",
            List.of("RaftNode.close"));

    private static final Map<String, List<String>> NOT_BY_HTTP = Map.of(
            "a server answers, and calls nobody",
            List.of("RaftNode.addListener", "RaftNode.removeListener"),
            "it is in the status",
            List.of("RaftNode.id"),
            "GET /metrics has it, by Metric",
            List.of("QueueStats.putBack"),
            "a client has what the answer to its lease said",
            List.of("Delivery.id", "Delivery.message", "Delivery.leaseRemaining", "Delivery.close"));

    private static final Map<String, List<String>> NOT_BY_JMX = Map.of(
            "operators look after messages, and do not send or receive them",
            List.of(
                    "RaftQueue.send",
                    "RaftQueue.sendAll",
                    "RaftQueue.poll",
                    "RaftQueue.lease",
                    "RaftQueue.ack",
                    "RaftQueue.settle"),
            "JMX carries no streams",
            List.of("RaftNode.backup"),
            "it is of the handle, not of the queue",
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
                .as("what HTTP does not offer: give it a route in QueueRoutes, DeliveryRoutes or AdminRoutes,"
                        + " or say why not")
                .containsExactlyInAnyOrderElementsOf(names(FOR_JAVA_ONLY, NOT_BY_HTTP));
    }

    @Test
    void jmxOffersWhatTheApiOffers() {
        assertThat(missing("io.raftqueue.jmx", RaftNode.class, RaftQueue.class, DeadLetters.class, QueueStats.class))
                .as("what JMX does not offer: add it to QueueMXBean or NodeMXBean, or say why not")
                .containsExactlyInAnyOrderElementsOf(names(FOR_JAVA_ONLY, NOT_BY_JMX));
    }

    @Test
    void theApiSubmitsEveryCommand() {
        assertThat(RoomsTest.CLASSES.stream()
                        .filter(type -> type.isRecord() && type.isAssignableTo(Command.class))
                        .filter(type -> type.getConstructorCallsToSelf().stream()
                                .allMatch(call ->
                                        call.getOriginOwner().getPackage().equals(type.getPackage()))))
                .as("commands that nobody can submit: offer them in RaftNode, RaftQueue or DeadLetters")
                .isEmpty();
    }

    private static List<String> names(Map<String, List<String>> some, Map<String, List<String>> others) {
        return Stream.of(some, others)
                .flatMap(each -> each.values().stream())
                .flatMap(List::stream)
                .toList();
    }

    private static Set<String> missing(String room, Class<?>... api) {
        Set<String> missing = Stream.of(api)
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                .filter(method -> !method.getName().matches("equals|hashCode|toString"))
                .map(method -> name(method.getDeclaringClass().getSimpleName(), method.getName()))
                .collect(Collectors.toCollection(TreeSet::new));
        RoomsTest.CLASSES.stream()
                .filter(type -> type.getPackageName().startsWith(room))
                .flatMap(type -> Stream.concat(
                        type.getMethodCallsFromSelf().stream(), type.getMethodReferencesFromSelf().stream()))
                .map(call -> name(call.getTargetOwner().getSimpleName(), call.getName()))
                .forEach(missing::remove);
        return missing;
    }

    /** A call with a future is the same operation, and so is a {@link Settlement}, which does by receipt what a delivery does. */
    private static String name(String type, String method) {
        return type.replace("Settlement", "Delivery") + "." + method.replaceFirst("Async$", "");
    }
}
