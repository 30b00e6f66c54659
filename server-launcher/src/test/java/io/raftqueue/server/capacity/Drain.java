package io.raftqueue.server.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Message;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;

/** Empties the queues of a workload. None of its calls may be refused, however full the node is. */
record Drain(RaftQueueClient client, Ledger ledger) {
    static final int MAX_FETCH = 1_000;

    static List<Message<byte[]>> take(RaftQueue<byte[]> queue, int max, Ledger ledger) {
        List<Message<byte[]>> taken = queue.pollAsync(max, Duration.ZERO).join().messages();
        taken.forEach(message -> ledger.arrived(queue.name(), message.payload()));
        return taken;
    }

    /** Leases and acknowledges some messages, which must all be tracked. */
    void workOn(String name) {
        Deliveries<byte[]> leased = client.queue(name, PayloadCodec.bytes())
                .leaseAsync(100, Duration.ZERO)
                .join();
        leased.all().forEach(delivery -> ledger.arrived(name, delivery.payload()));
        assertThat(leased.ackAll()).as("stale deliveries").isEmpty();
    }

    /** All delays and leases must have ended. */
    void run() {
        await("empty queues")
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(4))
                .until(() -> {
                    List<QueueStats> left = client.queues().stream()
                            .filter(queue -> queue.name().startsWith(Topology.PREFIX) && messages(queue) > 0)
                            .toList();
                    Parallel.forEach(left, this::empty);
                    return left.isEmpty();
                });
        ledger.assertAllArrived();
    }

    private static long messages(QueueStats queue) {
        return queue.depth() + queue.leased() + queue.delayed() + queue.dead();
    }

    private void empty(QueueStats stats) {
        RaftQueue<byte[]> queue = client.queue(stats.name(), PayloadCodec.bytes());
        for (long dead = stats.dead(); dead > 0; dead -= MAX_FETCH) {
            queue.deadLetters().requeueFirst(MAX_FETCH);
        }
        for (long left = messages(stats); left > 0; ) {
            int got = take(queue, MAX_FETCH, ledger).size();
            left = got == 0 ? 0 : left - got;
        }
    }
}
