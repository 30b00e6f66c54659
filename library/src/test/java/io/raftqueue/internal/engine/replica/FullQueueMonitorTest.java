package io.raftqueue.internal.engine.replica;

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
import io.raftqueue.internal.engine.replica.status.FullQueueMonitor;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SampleStats;
import io.raftqueue.internal.model.command.Setting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FullQueueMonitorTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @AutoClose
    private final LoggedLines lines = new LoggedLines(FullQueueMonitor.class);

    @Test
    void aRefusedTenantIsNamedAndItsQueueIsNotCalledFull() {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            SendOptions acme = SendOptions.none().tenant("acme");
            orders.changeSettings(Map.of("tenantMaxMessages", "1"));
            orders.send("a", acme);
            List<String> logged = new ArrayList<>();
            await().until(() -> {
                assertThatThrownBy(() -> orders.send("b", acme)).isInstanceOf(QueueFullException.class);
                return logged.addAll(lines.drain());
            });
            assertThat(logged)
                    .singleElement()
                    .asString()
                    .startsWith("WARN queue orders refuses sends of tenant acme, which has reached tenantMaxMessages")
                    .doesNotContain("full");
        }
    }

    private static ReplicatedQueueStats stats(long ready, long rejected) {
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
        monitor.check(notReady, List.of(stats(2, 7)), 0);
        monitor.check(ready, List.of(stats(2, 8)), 0);
        assertThat(lines.drain()).as("rejected before the node had caught up").isEmpty();

        long rejected = 8;
        for (int second = 0; second < 60; second++) {
            rejected++;
            monitor.check(ready, List.of(stats(2, rejected)), second * SECOND);
            monitor.check(ready, List.of(stats(1, rejected)), second * SECOND);
        }
        assertThat(lines.drain())
                .containsExactly("WARN queue orders is full, and refuses sends: it holds 2 messages (2 ready,"
                        + " 0 leased, 0 delayed; maxMessages 2); receive or purge some, or raise the limit");
        for (int second = 60; second < 120; second++) {
            monitor.check(ready, List.of(), second * SECOND); // the queue no longer changes
        }
        assertThat(lines.drain())
                .containsExactly(
                        "INFO queue orders has capacity again: it holds 1 messages (1 ready, 0 leased, 0 delayed;"
                                + " maxMessages 2)");
    }
}
