package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.TakenMessages;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.node.ClientOperations.FollowUp;
import io.raftqueue.internal.node.ClientOperations.Operation;
import io.raftqueue.simulation.Threads;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** No operation of a client depends on what the client has cached, or carries anything over into another cluster. */
@Timeout(60)
class ClientOperationsTest {
    private static final String TABLE = "io.raftqueue.internal.node.ClientOperations#";

    /** The methods of a delivery that only read what its lease returned. */
    private static final Set<String> ACCESSORS = Set.of(
            "id", "payload", "message", "deliveryCount", "receipt", "leaseRemaining", "checkpoint", "isCancelled");

    @AutoClose
    private static ReplaceableCluster shared;

    @BeforeAll
    static void start() {
        shared = new ReplaceableCluster();
    }

    private static RaftQueueClient connect(WritePath path, Clock clock) {
        shared.failLongPolls();
        shared.serve(shared.original);
        return shared.connect(path, clock);
    }

    private static void check(Operation operation, ClientScene scene, RaftNode node) throws Exception {
        scene.fill(node);
        Map<String, String> before = scene.contents(node);

        assertThat((Object) operation.call().on(scene)).isEqualTo(operation.result());
        assertThat(scene.changesSince(before, node)).isEqualTo(operation.changes());
    }

    @TestFactory
    Stream<DynamicTest> everyOperationWorksAsTheFirstCall() {
        Set<Method> called = ConcurrentHashMap.newKeySet();
        Stream<DynamicTest> rows = DynamicTest.stream(ClientOperations.all(), Operation::name, operation -> {
            try (RaftQueueClient client = connect(WritePath.CALLER, Clock.SYSTEM)) {
                var scene = new ClientScene(client);
                try {
                    assertTimeoutPreemptively(
                            Duration.ofMinutes(1), () -> check(operation, scene, shared.original.node));
                } finally {
                    called.addAll(scene.called);
                }
            }
        });
        return Stream.concat(
                rows,
                Stream.of(DynamicTest.dynamicTest(
                        "the table is complete",
                        () -> assertThat(publicMethods().filter(method -> !called.contains(method)))
                                .as("methods without a row in ClientOperations")
                                .isEmpty())));
    }

    private static Stream<Method> publicMethods() {
        return Stream.of(
                        RaftQueueClient.class,
                        RaftQueue.class,
                        DeadLetters.class,
                        Delivery.class,
                        Deliveries.class,
                        TakenMessages.class)
                .flatMap(type -> Stream.of(type.getMethods()))
                .filter(method ->
                        !Modifier.isStatic(method.getModifiers()) && method.getDeclaringClass() != Iterable.class)
                .filter(method ->
                        method.getDeclaringClass() != Delivery.class || !ACCESSORS.contains(method.getName()));
    }

    @ParameterizedTest
    @MethodSource(TABLE + "sends")
    void sendIsWrittenByItsCaller(Operation operation) throws Exception {
        try (RaftQueueClient client = connect(WritePath.CALLER, Clock.SYSTEM)) {
            WritePath.CALLER.prepare(client);
            check(operation, new ClientScene(client), shared.original.node);
        }
    }

    static Stream<Arguments> operationsAndWritePaths() {
        List<String> byReceipt =
                ClientOperations.byReceipt().map(Operation::name).toList();
        return Stream.concat(
                ClientOperations.all()
                        .filter(operation -> !byReceipt.contains(operation.name()))
                        .map(operation -> Arguments.of(operation, WritePath.LANE_THREAD)),
                ClientOperations.sends().map(operation -> Arguments.of(operation, WritePath.CALLER)));
    }

    @ParameterizedTest
    @MethodSource("operationsAndWritePaths")
    void operationIsTheFirstCallAfterAReplacement(Operation operation, WritePath path) throws Exception {
        try (RaftQueueClient client = connect(path, Clock.SYSTEM)) {
            var scene = new ClientScene(client);
            useOriginal(scene);
            path.prepare(client);
            shared.serve(shared.replacement);
            shared.namedClusters.clear();

            check(operation, scene, shared.replacement.node);

            assertThat(shared.namedClusters)
                    .as("the clusters that the requests named")
                    .allMatch(Optional::isPresent);
        }
    }

    /** Makes the client cache the stats, a body and the receipt secret of the original cluster. */
    private static void useOriginal(ClientScene scene) throws InterruptedException {
        RaftQueue<String> old = scene.queueOn(shared.original.node);
        old.send("old");
        old.lease();
        assertThat(scene.queue.find(1).message().payload()).isEqualTo("old");
    }

    /** A foreign receipt is refused at once, before the client can know that its secret is outdated. */
    @ParameterizedTest
    @MethodSource(TABLE + "byReceipt")
    void receiptOfTheNewClusterIsAcceptedOnARetry(Operation operation) throws Exception {
        try (RaftQueueClient client = connect(WritePath.CALLER, Clock.SYSTEM)) {
            var scene = new ClientScene(client);
            useOriginal(scene);
            shared.serve(shared.replacement);
            ClientOperations.Call<Object> retried = s -> await().ignoreException(IllegalArgumentException.class)
                    .until(() -> operation.call().on(s), Objects::nonNull);

            check(
                    new Operation(operation.name(), retried, operation.result(), operation.changes()),
                    scene,
                    shared.replacement.node);
        }
    }

    @ParameterizedTest
    @MethodSource(TABLE + "waits")
    void waitForAMessageContinuesInTheNewCluster(Operation operation) throws Exception {
        try (RaftQueueClient client = connect(WritePath.CALLER, Clock.SYSTEM)) {
            var scene = new ClientScene(client);
            assertThat(scene.queue.size()).isZero();
            shared.holdLongPolls();
            Future<Object> result =
                    Threads.runOnNewThread(() -> operation.call().on(scene));
            shared.awaitLongPolls(1);
            scene.fill(shared.replacement.node);
            Map<String, String> before = scene.contents(shared.replacement.node);

            shared.serve(shared.replacement);
            shared.failLongPolls();

            assertThat(result.get()).isEqualTo(operation.result());
            assertThat(scene.changesSince(before, shared.replacement.node)).isEqualTo(operation.changes());
        }
    }

    /** Returns a scene whose first message is pending in the original cluster, and done in the replacement. */
    private static ClientScene withReusedId(RaftQueueClient client) throws InterruptedException {
        var scene = new ClientScene(client);
        scene.fill(shared.replacement.node);
        scene.queue.changeSettings(Map.of("keepOutcomes", "1h"));
        assertThat(scene.queue.send("old", SendOptions.none().key("key"))).isEqualTo(ClientScene.DONE);
        shared.holdLongPolls();
        return scene;
    }

    /** A client has four polls for outcomes, so that the fifth wait is queued when the cluster changes. */
    @Test
    void waitsForOutcomesEndAsUnknown() throws Exception {
        var clock = new ManualClock();
        try (RaftQueueClient client = connect(WritePath.CALLER, clock)) {
            ClientScene scene = withReusedId(client);
            List<CompletableFuture<MessageOutcome>> waits = new ArrayList<>();
            while (waits.size() < 4) {
                waits.add(scene.queue.outcomeByKeyAsync("key", ClientScene.LONG));
                shared.awaitLongPolls(waits.size());
            }
            waits.add(scene.queue.outcomeAsync(ClientScene.DONE, Duration.ofMinutes(7)));
            clock.awaitDeadlineIn(Duration.ofMinutes(7));

            shared.serve(shared.replacement);
            assertThat(scene.queue.size()).isEqualTo(1);
            shared.failLongPolls();

            for (CompletableFuture<MessageOutcome> wait : waits) {
                assertThat(wait.get().state()).isEqualTo(MessageOutcome.State.UNKNOWN);
            }
        }
    }

    @Test
    void readAtTheEndOfAWaitDoesNotReportAnotherMessage() throws Exception {
        var clock = new ManualClock();
        try (RaftQueueClient client = connect(WritePath.CALLER, clock)) {
            ClientScene scene = withReusedId(client);
            var wait = scene.queue.outcomeAsync(ClientScene.DONE, Duration.ofSeconds(1));
            shared.awaitLongPolls(1);

            shared.serve(shared.replacement);
            clock.advance(Duration.ofSeconds(1));

            assertThat(wait.get().state()).isEqualTo(MessageOutcome.State.UNKNOWN);
        }
    }

    /** The clusters are not shared here, because their log indexes must be equal. */
    @ParameterizedTest
    @MethodSource(TABLE + "followUps")
    <H> void messageOfTheOldClusterChangesNothingInTheNewOne(FollowUp<H> operation) throws Exception {
        try (var twins = new ReplaceableCluster();
                RaftQueueClient client = twins.connect(WritePath.CALLER, new BackoffSkippingClock());
                RaftQueueClient other = twins.connect(WritePath.CALLER, new BackoffSkippingClock())) {
            var scene = new ClientScene(client);
            H held = fetch(operation, scene, twins.original.node);
            twins.serve(twins.replacement);
            H unused = fetch(operation, new ClientScene(other, scene.name), twins.replacement.node);
            assertThat(twins.replacement.node.status().commitIndex())
                    .isEqualTo(twins.original.node.status().commitIndex());
            Map<String, String> before = scene.contents(twins.replacement.node);

            if (operation.throwsIfStale()) {
                assertThat(Causes.unwrap(catchThrowable(() -> operation.call().accept(scene, held))))
                        .isInstanceOf(StaleDeliveryException.class);
            } else {
                operation.call().accept(scene, held);
            }

            assertThat(scene.changesSince(before, twins.replacement.node)).isEmpty();
        }
    }

    private static <H> H fetch(FollowUp<H> operation, ClientScene scene, RaftNode node) throws Exception {
        scene.fill(node);
        assertThat(scene.queue.size()).isEqualTo(1); // otherwise the fetch might begin with a long poll
        return operation.fetch().on(scene);
    }

    @ParameterizedTest
    @MethodSource(TABLE + "byReceipt")
    void receiptOfTheOldClusterChangesNothingInTheNewOne(Operation operation) throws Exception {
        try (var twins = new ReplaceableCluster();
                RaftQueueClient client = twins.connect(WritePath.CALLER, new BackoffSkippingClock())) {
            var scene = new ClientScene(client);
            scene.fill(twins.replacement.node);
            scene.fill(twins.original.node);
            assertThat(scene.queue.size()).isEqualTo(1);
            Map<String, String> before = scene.contents(twins.replacement.node);
            twins.serve(twins.replacement);

            try {
                assertThat((Object) operation.call().on(scene))
                        .as("the stale receipts")
                        .isEqualTo(List.of(scene.receipt));
            } catch (ExecutionException e) {
                assertThat(e).hasCauseInstanceOf(StaleDeliveryException.class);
            }

            assertThat(scene.changesSince(before, twins.replacement.node)).isEmpty();
        }
    }
}
