package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.rejectionOf;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.status.DeadLetterMonitor;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SampleStats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeadLetterMonitorTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @AutoClose
    private final LoggedLines lines = new LoggedLines(DeadLetterMonitor.class);

    private static Result submit(Replica replica, Command command) {
        return replica.submit(command, System.nanoTime() + 20 * SECOND).join();
    }

    /** The worker may have been an HTTP client or may have died, so nothing else would report the dead letter. */
    @Test
    void runningNodeLogsDeadLetter(@TempDir Path directory) {
        try (Replica replica = startStandalone("node01", directory)) {
            await().until(() -> replica.status().ready());
            List<String> logged = new ArrayList<>();
            await().until(
                            () -> { // dead letters from before the node's first check are not logged
                                reject(replica);
                                return logged.addAll(lines.drain());
                            });
            assertThat(logged)
                    .singleElement()
                    .asString()
                    .matches("WARN queue orders has \\d+ new dead letters?, and \\d+ in all:"
                            + " GET /queues/orders/messages\\?state=dead shows why, and so does deadLetters\\(\\)");
        }
    }

    private static void reject(Replica replica) {
        submit(replica, new Command.Send("orders", new MessageBody(new byte[9], "text/plain", Map.of(), 1, null)));
        var leased = (Result.Leased) submit(replica, new DeliveryCommand.Lease("orders", 1, 0, 0, 7));
        submit(replica, rejectionOf("orders", leased));
    }

    private static ReplicatedQueueStats stats(int dead, long total) {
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
        monitor.check(asFollower, List.of(stats(1, 2)), 0);
        monitor.check(asLeader, List.of(stats(1, 2)), 0);
        assertThat(lines.drain())
                .as("dead letters from an earlier leader's term")
                .isEmpty();

        for (int second = 1; second <= 90; second++) {
            monitor.check(asLeader, List.of(stats(second, 2 + second)), second * SECOND);
        }
        assertThat(lines.drain())
                .extracting(line -> line.replaceAll(":.*", ""))
                .containsExactly(
                        "WARN queue orders has 1 new dead letter, and 1 in all",
                        "WARN queue orders has 60 new dead letters, and 61 in all");

        monitor.check(asLeader, List.of(), 121 * SECOND);
        assertThat(lines.drain())
                .as("the queue has not changed since the quiet minute")
                .singleElement()
                .asString()
                .startsWith("WARN queue orders has 29 new dead letters");
    }
}
