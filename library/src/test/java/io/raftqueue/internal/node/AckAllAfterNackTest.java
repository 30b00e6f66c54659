package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.spi.JobTransactions;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code ackAll} skips the rest of a run behind a nack, also if the cluster has not released those messages. */
class AckAllAfterNackTest {
    /** An open transaction, which defers a nack until {@link #commit}. */
    private static final class Transaction implements JobTransactions {
        private final List<Runnable> deferred = new ArrayList<>();

        @Override
        public boolean deferProgress(Runnable store) {
            return deferred.add(store);
        }

        @Override
        public boolean deferReturn(Runnable settle) {
            return !deferred.isEmpty() && deferred.add(settle);
        }

        void commit() {
            deferred.forEach(Runnable::run);
        }
    }

    private final Transaction transaction = new Transaction();
    private final CompletableFuture<List<String>> skipped = new CompletableFuture<>();
    private final List<String> redelivered = new CopyOnWriteArrayList<>();

    @ParameterizedTest
    @EnumSource(names = {"MEMBER", "CLIENT", "DELAYED_LINK"})
    void callerWhoseNackIsDeferred(AccessMode mode) throws InterruptedException {
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = queueWithTwoGroups(fixture);
            Deliveries<String> batch = queue.lease(5, Duration.ofSeconds(30));
            assertThat(batch.all()).hasSize(5);

            deferNack(batch.all().get(0));
            assertThat(payloads(batch.ackAll())).containsExactly("a1", "a2");
            transaction.commit();

            Deliveries<String> retry = queue.lease(5, Duration.ofSeconds(30));
            assertThat(payloads(retry.all())).containsExactly("a0");
            assertThat(retry.ackAll()).isEmpty();
            List<Delivery<String>> rest = queue.lease(5, Duration.ofSeconds(30)).all();
            assertThat(payloads(rest)).containsExactly("a1", "a2");
            assertThat(rest).extracting(Delivery::deliveryCount).containsOnly(1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MEMBER", "CLIENT", "DELAYED_LINK"})
    void handlerWhoseNackIsDeferred(AccessMode mode) {
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = queueWithTwoGroups(fixture);
            Worker worker = queue.subscribe(WorkerOptions.of(1), 5, Duration.ZERO, batch -> {
                if (skipped.isDone()) {
                    redelivered.addAll(payloads(batch.all()));
                } else {
                    deferNack(batch.all().get(0));
                    skipped.complete(payloads(batch.ackAll()));
                    transaction.commit();
                }
            });
            try (worker) {
                assertThat(skipped.join()).containsExactly("a1", "a2");
                await().untilAsserted(() -> assertThat(redelivered).containsExactly("a0", "a1", "a2"));
            }
        }
    }

    /** Only the worker knows that messages from several responses are one run. */
    @ParameterizedTest
    @EnumSource(names = {"MEMBER", "CLIENT", "DELAYED_LINK"})
    void handlerWhoseBatchCameInSeveralResponses(AccessMode mode) {
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = pipelinedQueue(fixture);
            Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(0), 3, Duration.ofMinutes(1), batch -> {
                if (skipped.isDone()) {
                    redelivered.addAll(payloads(batch.all()));
                } else {
                    batch.all().get(0).nack();
                    skipped.complete(payloads(batch.ackAll()));
                }
            });
            try (worker) {
                for (int i = 0; i < 3; i++) {
                    int sent = i;
                    await().until(() -> fixture.node.queueStats("orders").leased() == sent);
                    queue.send(Integer.toString(i));
                }
                assertThat(skipped.join()).containsExactly("1", "2");
                await().untilAsserted(() -> assertThat(redelivered).containsExactly("0", "1", "2"));
            }
        }
    }

    @Test
    void otherTenantsAreAcknowledged() throws InterruptedException {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = pipelinedQueue(fixture);
            queue.send("a0", SendOptions.none().tenant("a"));
            queue.send("b0", SendOptions.none().tenant("b"));
            Deliveries<String> batch = queue.lease(2, Duration.ZERO);
            assertThat(batch.all()).hasSize(2);

            batch.all().get(0).nack();

            assertThat(batch.ackAll()).isEmpty();
            assertThat(payloads(queue.lease(2, Duration.ZERO).all())).containsExactly("a0");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {DeliveryCommand.Nack.class, DeliveryCommand.Ack.class})
    void retryReportsEverySkippedDelivery(Class<? extends Command> lost) throws InterruptedException {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = queueWithTwoGroups(fixture);
            Deliveries<String> batch = queue.lease(5, Duration.ZERO);
            batch.all().get(0).nack();
            assertThat(queue.release(2)).as("an operator releases b0").isTrue();

            fixture.replica.holdOnly(lost);
            var first = CompletableFuture.supplyAsync(batch::ackAll);
            await().until(() -> fixture.replica.heldCommands() > 0);
            fixture.replica.loseHeld();
            fixture.replica.release();
            assertThatThrownBy(first::join).hasCauseInstanceOf(RaftQueueException.class);

            assertThat(payloads(batch.ackAll())).containsExactlyInAnyOrder("a1", "a2", "b0", "b1");
        }
    }

    @Test
    void closeAfterAFailureCountsNoDeliveryOfTheSkippedMessages() throws InterruptedException {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = queueWithTwoGroups(fixture);
            try (Deliveries<String> batch = queue.lease(5, Duration.ZERO)) {
                assertThat(payloads(batch.all())).hasSize(5);
                deferNack(batch.all().get(0));
                fixture.replica.leaderless(true);
                assertThatThrownBy(batch::ackAll).isInstanceOf(NoLeaderException.class);
                fixture.replica.leaderless(false);
            }
            transaction.commit();

            List<String> deliveries = new ArrayList<>();
            for (int round = 0; round < 3; round++) {
                Deliveries<String> next = queue.lease(5, Duration.ZERO);
                next.forEach(each -> deliveries.add(each.payload() + " #" + each.deliveryCount()));
                assertThat(next.ackAll()).isEmpty();
            }
            assertThat(deliveries).contains("a0 #2", "a1 #1", "a2 #1");
        }
    }

    private RaftQueue<String> queueWithTwoGroups(SingleNodeFixture fixture) {
        fixture.owner().followTransactions(() -> transaction);
        RaftQueue<String> queue = pipelinedQueue(fixture);
        for (String payload : List.of("a0", "b0", "a1", "b1", "a2")) {
            queue.send(payload, SendOptions.none().group(payload.substring(0, 1)));
        }
        return queue;
    }

    private static RaftQueue<String> pipelinedQueue(SingleNodeFixture fixture) {
        RaftQueue<String> queue = fixture.queue().pipelined();
        queue.configure(settings -> settings.lease(Duration.ofMinutes(10)).retryDelay(Duration.ZERO));
        return queue;
    }

    private static void deferNack(Delivery<String> delivery) {
        assertThat(delivery.checkpoint(String.class)).isNull();
        delivery.progress("half");
        delivery.nack();
    }

    private static List<String> payloads(List<Delivery<String>> deliveries) {
        return deliveries.stream().map(Delivery::payload).toList();
    }
}
