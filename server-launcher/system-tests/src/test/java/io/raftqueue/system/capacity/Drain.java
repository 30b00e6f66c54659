package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.Settlement;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Empties the queues of a workload. None of its calls may be refused, however full the node is. */
record Drain(Shape shape, RaftQueueClient client, Ledger ledger) {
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

    /** Leaves the files partly needed, as far as the shape asks for that. */
    void begin() {
        if (shape.has(Setup.REJECTED_IN_DRAIN)) {
            withMessages().stream()
                    .filter(queue -> !isDeadLetterQueue(queue))
                    .limit(1)
                    .forEach(this::rejectPart);
        }
        if (shape.has(Setup.UNEVEN_DRAIN)) {
            Parallel.forEach(withMessages(), this::takePart);
        }
    }

    /** All delays and leases must have ended. */
    void run() {
        await("empty queues")
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(4))
                .until(() -> {
                    List<QueueStats> left = withMessages();
                    Parallel.forEach(left, this::empty);
                    return left.isEmpty();
                });
        ledger.assertAllArrived();
    }

    private List<QueueStats> withMessages() {
        return client.queues().stream()
                .filter(queue -> queue.name().startsWith(Topology.PREFIX) && messages(queue) > 0)
                .toList();
    }

    /** The dead letters keep the oldest files partly needed, which invites the leader to rewrite them on a full disk. */
    private void rejectPart(QueueStats stats) {
        RaftQueue<byte[]> queue = open(stats);
        long rejects = stats.depth() * shape.get(Setup.REJECTED_IN_DRAIN) / 100;
        for (long done = 0; done < stats.depth(); ) {
            List<Delivery<byte[]>> leased =
                    queue.leaseAsync(MAX_FETCH, Duration.ZERO).join().all();
            if (leased.isEmpty()) {
                return;
            }
            boolean acks = done >= rejects;
            queue.settleAsync(
                            leased.stream().map(Delivery::receipt).toList(),
                            acks ? Settlement.ack() : Settlement.reject(null))
                    .join();
            if (acks) {
                leased.forEach(delivery -> ledger.arrived(stats.name(), delivery.payload()));
            }
            done += leased.size();
        }
    }

    /** Every second queue loses its part, so the files that they share remain partly needed. */
    private void takePart(QueueStats stats) {
        if (percentile(stats) % 2 == 0 && !isDeadLetterQueue(stats)) {
            takeUpTo(stats.depth() * shape.get(Setup.UNEVEN_DRAIN) / 100, open(stats));
        }
    }

    private static int percentile(QueueStats stats) {
        return new SplittableRandom(stats.name().hashCode()).nextInt(100);
    }

    private static boolean isDeadLetterQueue(QueueStats stats) {
        return stats.name().equals(Topology.DEAD_LETTER_QUEUE);
    }

    private RaftQueue<byte[]> open(QueueStats stats) {
        return client.queue(stats.name(), PayloadCodec.bytes());
    }

    private static long messages(QueueStats queue) {
        return queue.depth() + queue.leased() + queue.delayed() + queue.dead();
    }

    private void empty(QueueStats stats) {
        RaftQueue<byte[]> queue = open(stats);
        if (isDeadLetterQueue(stats)) {
            client.queues().stream()
                    .filter(origin -> stats.name().equals(origin.settings().deadLetterQueue()))
                    .forEach(origin -> open(origin).deadLetters().redrive(RedriveOptions.all()));
            return;
        }
        if (percentile(stats) < shape.get(Setup.PURGED)) {
            ledger.purged(stats.name(), queue.purge());
        }
        for (long dead = stats.dead(); dead > 0; dead -= MAX_FETCH) {
            queue.deadLetters().requeueFirst(MAX_FETCH);
        }
        takeUpTo(messages(stats), queue);
    }

    private void takeUpTo(long count, RaftQueue<byte[]> queue) {
        for (long left = count; left > 0; ) {
            int got = take(queue, (int) Math.min(left, MAX_FETCH), ledger).size();
            left = got == 0 ? 0 : left - got;
        }
    }
}
