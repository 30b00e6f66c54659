package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Randomly pauses, resizes, closes and replaces workers whose handlers finish in every possible way. Every message must
 * be completed exactly once, and no slot may leak.
 */
@Tag("campaign")
class WorkerStressTest extends SingleNodeTestBase {
    private static final int ROUNDS = Integer.getInteger("workers.rounds", 30);
    private static final int MESSAGES = 300;

    private final Map<String, AtomicInteger> done = new ConcurrentHashMap<>();
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicInteger tooMany = new AtomicInteger();
    private volatile int maxConcurrency;

    private void done(Delivery<String> delivery) {
        done.computeIfAbsent(delivery.payload(), none -> new AtomicInteger()).incrementAndGet();
    }

    private void handle(Deliveries<String> messages) {
        if (running.incrementAndGet() > maxConcurrency) {
            tooMany.incrementAndGet();
        }
        try {
            switch (ThreadLocalRandom.current().nextInt(8)) {
                case 0 -> throw new IllegalStateException("no such customer");
                case 1 -> {
                    Delivery<String> first = messages.all().get(0);
                    done(first);
                    first.ack();
                    throw new IllegalStateException("the rest is not done");
                }
                case 2 -> {
                    messages.forEach(this::done);
                    assertThat(messages.ackAll()).isEmpty();
                }
                case 3 -> messages.all().forEach(Delivery::release);
                case 4 -> {
                    messages.forEach(this::done);
                    messages.all().forEach(Delivery::ackAsync);
                }
                case 5 -> messages.close();
                default -> messages.forEach(this::done);
            }
        } finally {
            running.decrementAndGet();
        }
    }

    @Test
    void everyMessageIsHandledOnceWhateverHappensToItsWorkers() throws Exception {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO).maxDeliveries(0));
        var random = new Random(Long.getLong("workers.seed", 7));
        for (int round = 0; round < ROUNDS; round++) {
            maxConcurrency = 8;
            Worker worker = subscribe(random);
            for (int i = 0; i < MESSAGES; i++) {
                var unused = queue.sendAsync(round + "-" + i);
                if (random.nextInt(20) == 0) {
                    change(worker, random);
                }
            }
            worker.close();
            assertThat(running).hasValue(0);
            try (Worker last = subscribe(random)) {
                long sent = MESSAGES * (round + 1L);
                await().until(() -> stats().acked() == sent && last.running() == 0);
            }
            assertThat(stats().leased()).isZero();
        }
        assertThat(done).hasSize(ROUNDS * MESSAGES);
        assertThat(done.values()).allMatch(times -> times.get() == 1);
        assertThat(tooMany).hasValue(0);
    }

    private Worker subscribe(Random random) {
        WorkerOptions options = WorkerOptions.of(1 + random.nextInt(4));
        if (random.nextInt(3) == 0) {
            options = options.executor(task -> new Thread(task).start());
        }
        return random.nextInt(4) == 0
                ? queue.subscribe(
                        options, delivery -> handle(leases().asBatch(List.of((LeasedMessage<String>) delivery))))
                : queue.subscribe(
                        options, 1 + random.nextInt(40), Duration.ofMillis(random.nextInt(3) * 5L), this::handle);
    }

    private Leases<String> leases() {
        return ((ReplicatedQueue<String>) queue).leases;
    }

    private static void change(Worker worker, Random random) {
        switch (random.nextInt(3)) {
            case 0 -> worker.pause();
            case 1 -> worker.resume();
            default -> worker.resize(1 + random.nextInt(8));
        }
    }
}
