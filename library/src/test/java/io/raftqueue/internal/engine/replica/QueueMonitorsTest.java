package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.status.DeadLetterMonitor;
import io.raftqueue.internal.engine.replica.status.FullQueueMonitor;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SampleStats;
import io.raftqueue.internal.model.command.Setting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The lines that a node logs about dead letters and full queues. */
class QueueMonitorsTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @AutoClose
    private final LoggedLines deadLetterLines = new LoggedLines(DeadLetterMonitor.class);

    @AutoClose
    private final LoggedLines capacityLines = new LoggedLines(FullQueueMonitor.class);

    /** The worker may have been an HTTP client or may have died, so nothing else would report the dead letter. */
    @Test
    void runningNodeLogsDeadLetter(@TempDir Path directory) {
        try (Replica replica = startStandalone("node01", directory)) {
            await().until(() -> replica.status().ready());
            // Dead letters from before the node's first check are not logged.
            await().until(() -> {
                reject(replica);
                return !deadLetterLines.peek().isEmpty();
            });
            assertThat(deadLetterLines.peek())
                    .singleElement()
                    .asString()
                    .matches("WARN queue orders has \\d+ new dead letters?, and \\d+ in all:"
                            + " GET /queues/orders/messages\\?state=dead shows why, and so does deadLetters\\(\\)");
        }
    }

    private static void reject(Replica replica) {
        submit(replica, new Command.Send("orders", new MessageBody(new byte[9], "text/plain", Map.of(), 1, null)))
                .join();
        var leased = (Result.Leased)
                submit(replica, new DeliveryCommand.Lease("orders", 1, 0, 0, 7)).join();
        submit(replica, rejectionOf("orders", leased)).join();
    }

    private static ReplicatedQueueStats withDeadLetters(int dead, long total) {
        var deliveries =
                new ReplicatedQueueStats.Deliveries(0, 0, dead, 0, 0, 0, total, 0, false, 0, 0, 0, 0, false, false);
        return SampleStats.of("orders", 0, 0, 0, deliveries, ReplicatedQueueStats.Settings.INITIAL);
    }

    @Test
    void deadLettersAreLoggedAtMostOncePerMinute() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Bootstrap());
        NodeStatus asFollower = node.status(core);
        node.advance(core, 2_000);
        NodeStatus asLeader = node.status(core);
        var monitor = new DeadLetterMonitor();
        monitor.check(asFollower, List.of(withDeadLetters(1, 2)), 0);
        monitor.check(asLeader, List.of(withDeadLetters(1, 2)), 0);
        assertThat(deadLetterLines.drain())
                .as("dead letters from an earlier leader's term")
                .isEmpty();

        for (int second = 1; second <= 90; second++) {
            monitor.check(asLeader, List.of(withDeadLetters(second, 2 + second)), second * SECOND);
        }
        assertThat(deadLetterLines.drain())
                .extracting(line -> line.replaceAll(":.*", ""))
                .containsExactly(
                        "WARN queue orders has 1 new dead letter, and 1 in all",
                        "WARN queue orders has 60 new dead letters, and 61 in all");

        monitor.check(asLeader, List.of(), 121 * SECOND);
        assertThat(deadLetterLines.drain())
                .as("the queue has not changed since the quiet minute")
                .singleElement()
                .asString()
                .startsWith("WARN queue orders has 29 new dead letters");
    }

    @Test
    void aRefusedTenantIsNamedAndItsQueueIsNotCalledFull() {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            SendOptions acme = SendOptions.none().tenant("acme");
            orders.changeSettings(Map.of("tenantMaxMessages", "1"));
            orders.send("a", acme);
            await().until(() -> {
                assertThatThrownBy(() -> orders.send("b", acme)).isInstanceOf(QueueFullException.class);
                return !capacityLines.peek().isEmpty();
            });
            assertThat(capacityLines.peek())
                    .singleElement()
                    .asString()
                    .startsWith("WARN queue orders refuses sends of tenant acme, which has reached tenantMaxMessages")
                    .doesNotContain("full");
        }
    }

    private static ReplicatedQueueStats withRejections(long ready, long rejected) {
        Map<Setting, Long> settings = new java.util.EnumMap<>(ReplicatedQueueStats.Settings.INITIAL.values());
        settings.put(Setting.MAX_MESSAGES, 2L);
        var limited = new ReplicatedQueueStats.Settings(settings, null);
        return SampleStats.of("orders", ready, 9 * ready, rejected, ReplicatedQueueStats.Deliveries.NONE, limited);
    }

    @Test
    void freeCapacityIsLoggedOnceStable() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Bootstrap());
        NodeStatus notReady = node.status(core);
        node.advance(core, 2_000);
        NodeStatus ready = node.status(core);
        assertThat(ready.ready()).isTrue();
        var monitor = new FullQueueMonitor(queue -> CompletableFuture.completedFuture(List.of()));
        monitor.check(notReady, List.of(withRejections(2, 7)), 0);
        monitor.check(ready, List.of(withRejections(2, 8)), 0);
        assertThat(capacityLines.drain())
                .as("rejected before the node had caught up")
                .isEmpty();

        long rejected = 8;
        for (int second = 0; second < 60; second++) {
            rejected++;
            monitor.check(ready, List.of(withRejections(2, rejected)), second * SECOND);
            monitor.check(ready, List.of(withRejections(1, rejected)), second * SECOND);
        }
        assertThat(capacityLines.drain())
                .containsExactly("WARN queue orders is full, and refuses sends: it holds 2 messages (2 ready,"
                        + " 0 leased, 0 delayed; maxMessages 2); receive or purge some, or raise the limit");
        for (int second = 60; second < 120; second++) {
            monitor.check(ready, List.of(), second * SECOND); // the queue no longer changes
        }
        assertThat(capacityLines.drain())
                .containsExactly(
                        "INFO queue orders has capacity again: it holds 1 messages (1 ready, 0 leased, 0 delayed;"
                                + " maxMessages 2)");
    }
}
