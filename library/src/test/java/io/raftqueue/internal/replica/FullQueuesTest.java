package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.replica.runtime.Replica;
import io.raftqueue.internal.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.replica.status.FullQueues;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FullQueuesTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final LoggedLines lines = new LoggedLines(FullQueues.class);

    @AfterEach
    void close() {
        lines.close();
    }

    private static Result submit(Replica replica, Command command) {
        return replica.submit(command, System.nanoTime() + 20 * SECOND).join();
    }

    @Test
    void aRunningNodeTellsOnceThatItRefuses(@TempDir Path directory) {
        String address = ReplicasFixture.freeAddresses(1).get(0);
        var send = new Command.Send("orders", new MessageBody(new byte[9], "text/plain", Map.of(), 1, null));
        try (Replica replica = ReplicasFixture.start("node01", directory, new Begin.Standalone(), address, List.of())) {
            submit(replica, new Command.Configure("orders", Map.of(Setting.MAX_MESSAGES, 2L)));
            await().until(() -> replica.status().ready());
            List<String> told = new ArrayList<>();
            await().until(() -> {
                submit(replica, send);
                told.addAll(lines.told());
                return !told.isEmpty();
            });
            for (int i = 0; i < 100; i++) {
                submit(replica, send);
            }
            told.addAll(lines.told());
            assertThat(told)
                    .containsExactly("WARN queue orders is full, and refuses sends: it holds 2 messages (2 ready,"
                            + " 0 leased, 0 delayed; maxMessages 2); receive or purge some, or raise the limit");
        }
    }

    private static QueueFigures figures(long ready, long refused) {
        Map<Setting, Long> settings = new java.util.EnumMap<>(QueueFigures.Settings.INITIAL.values());
        settings.put(Setting.MAX_MESSAGES, 2L);
        return new QueueFigures(
                "orders",
                1,
                ready,
                9 * ready,
                1,
                1,
                0,
                0,
                0,
                0,
                refused,
                QueueFigures.Deliveries.NONE,
                new QueueFigures.Settings(settings));
    }

    @Test
    void roomIsToldWhenItLasts() {
        var node = new LoneCore();
        ReplicaCore core = node.start(new Begin.Bootstrap());
        NodeStatus waits = node.status(core);
        node.pass(core, 2_000);
        NodeStatus ready = node.status(core);
        assertThat(ready.ready()).isTrue();
        var queues = new FullQueues();
        queues.look(waits, List.of(figures(2, 7)), 0);
        queues.look(ready, List.of(figures(2, 8)), 0);
        assertThat(lines.told()).as("rejected before the node had caught up").isEmpty();

        long refused = 8;
        for (int second = 0; second < 60; second++) {
            refused++;
            queues.look(ready, List.of(figures(2, refused)), second * SECOND);
            queues.look(ready, List.of(figures(1, refused)), second * SECOND);
        }
        assertThat(lines.told()).hasSize(1);
        for (int second = 60; second < 120; second++) {
            queues.look(ready, List.of(figures(1, refused)), second * SECOND);
        }
        assertThat(lines.told())
                .containsExactly(
                        "WARN queue orders has capacity again: it holds 1 messages (1 ready, 0 leased, 0 delayed;"
                                + " maxMessages 2)");
    }
}
