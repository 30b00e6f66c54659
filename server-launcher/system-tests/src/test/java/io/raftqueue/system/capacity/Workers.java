package io.raftqueue.system.capacity;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Consumes a share of the messages while the queues fill, with each {@link WorkerBehavior} in turn. */
final class Workers {
    private static final int PERCENT = 100;

    /** Settling this many messages costs about as much work as a call. */
    private static final int JOBS_PER_CALL = 2;

    /** A queue with few groups yields few messages for each call. */
    private static final int CALLS_PER_ROUND = 20;

    private final Shape shape;
    private final RaftQueueClient client;
    private final Ledger ledger;
    private final Refusals refusals;
    private final List<WorkerBehavior> behaviors;

    /** For each queue, the hundredths of messages that are to be consumed. */
    private final Map<String, Integer> due = new ConcurrentHashMap<>();

    private final AtomicLong fetches = new AtomicLong();
    private final AtomicLong jobs = new AtomicLong();

    Workers(Shape shape, RaftQueueClient client, Ledger ledger, Refusals refusals) {
        this.shape = shape;
        this.client = client;
        this.ledger = ledger;
        this.refusals = refusals;
        behaviors = Stream.of(WorkerBehavior.values())
                .flatMap(each -> Collections.nCopies(shape.get(each), each).stream())
                .toList();
    }

    /** Announces one more message in this queue. */
    void offer(String queue) {
        due.merge(queue, shape.get(Setup.CONSUMED), Integer::sum);
    }

    long calls() {
        return fetches.get() + jobs.get() / JOBS_PER_CALL;
    }

    void consume() {
        Parallel.forEach(
                due.keySet().stream().filter(queue -> due.get(queue) >= PERCENT).toList(), this::consume);
    }

    private void consume(String name) {
        RaftQueue<byte[]> queue = client.queue(name, PayloadCodec.bytes());
        int left = due.put(name, due.get(name) % PERCENT) / PERCENT;
        for (int call = 0; left > 0 && call < CALLS_PER_ROUND; call++) {
            String worker = shape.workerName(fetches.getAndIncrement());
            int max = Math.min(left, Drain.MAX_FETCH);
            int got = behaviors.isEmpty()
                    ? Drain.take(queue, max, ledger).size()
                    : work(InternalNode.behind(client).withConsumer(queue, worker), max);
            left = got == 0 ? 0 : left - got;
        }
    }

    private int work(RaftQueue<byte[]> queue, int max) {
        List<Delivery<byte[]>> leased;
        try {
            leased = queue.leaseAsync(max, Duration.ZERO).join().all();
        } catch (CompletionException e) {
            refusals.judge(e);
            return 0;
        }
        Parallel.awaitAll(leased.stream().map(delivery -> handle(new WorkerBehavior.Job(queue, delivery, ledger))));
        return leased.size();
    }

    private CompletableFuture<?> handle(WorkerBehavior.Job job) {
        WorkerBehavior behavior = behaviors.get((int) (jobs.getAndIncrement() % behaviors.size()));
        CompletableFuture<?> handled = behavior.handle(job);
        if (behavior == WorkerBehavior.ACKS) {
            return handled; // a plain ack must never be refused
        }
        return handled.exceptionally(failure -> {
            refusals.judge(failure);
            return null;
        });
    }
}
