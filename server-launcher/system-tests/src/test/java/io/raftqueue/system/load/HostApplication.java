package io.raftqueue.system.load;

import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeListener;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** An application that competes with its client or node for the heap. It exits with 0 if they kept their promises. */
public final class HostApplication {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RECOVERY = Duration.ofSeconds(Boolean.getBoolean("queue.strict") ? 10 : 60);
    private static final int ACKNOWLEDGED = 1;
    private static final int HANDLED = 2;

    /** By message number. Allocated in advance, because it is written while the heap is full. */
    private static final AtomicIntegerArray OUTCOMES = new AtomicIntegerArray(200_000);

    @SuppressWarnings("unused") // only occupies the heap
    private static volatile Object @Nullable [] rows;

    private static volatile @Nullable RaftQueue<String> current;
    private static volatile int sendsEnded;

    private HostApplication() {}

    public static void main(String[] arguments) {
        try {
            switch (arguments[0]) {
                case "client" -> client(arguments[1], Integer.parseInt(arguments[2]));
                case "node" -> node(Path.of(arguments[1]), Integer.parseInt(arguments[2]));
                case "cache" -> besideCache(Path.of(arguments[1]));
                default -> throw new IllegalArgumentException(arguments[0]);
            }
            Runtime.getRuntime().halt(0);
        } catch (Throwable e) {
            e.printStackTrace();
            Thread.getAllStackTraces().forEach((thread, stack) -> System.err.println(thread + " " + List.of(stack)));
            Runtime.getRuntime().halt(1);
        }
    }

    private static void client(String server, int rounds) throws Exception {
        RaftQueue<String> queue =
                RaftQueue.connect(PayloadCodec.string()).to(server).open().withTimeout(TIMEOUT);
        queue.awaitReady(Duration.ofSeconds(60));
        subscribe(queue);
        startSender();
        for (int round = 0; round < rounds; round++) {
            awaitProgress(() -> false);
            fillHeap(round);
        }
        awaitProgress(() -> false);
        awaitAllHandled();
    }

    private static void node(Path directory, int rounds) throws Exception {
        startSender();
        int failures = 0;
        for (int round = 0; ; failures++) {
            try (RaftQueue<String> queue = RaftQueue.builder(PayloadCodec.string())
                    .directory(directory)
                    .standalone()
                    .timeout(TIMEOUT)
                    .start()) {
                var reported = new CountDownLatch(1);
                queue.node().addListener(new NodeListener() {
                    @Override
                    public void failed(Throwable cause) {
                        reported.countDown();
                    }
                });
                Worker worker = subscribe(queue);
                while (awaitProgress(() -> reported.getCount() == 0)) {
                    if (round == rounds) {
                        awaitAllHandled();
                        System.out.println("the node failed in " + failures + " of " + rounds + " rounds");
                        return;
                    }
                    fillHeap(round++);
                }
                try {
                    worker.join();
                    throw new AssertionError("join() did not report the failure");
                } catch (NodeFailedException expected) {
                    // the application starts the node again
                }
            }
        }
    }

    private static Worker subscribe(RaftQueue<String> queue) {
        // The first command of a JVM loads many classes.
        queue.withTimeout(Duration.ofMinutes(1))
                .configure(settings -> settings.lease(Duration.ofSeconds(2)).maxDeliveries(0));
        current = queue;
        return queue.subscribe(4, delivery -> mark(Integer.parseInt(delivery.payload()), HANDLED));
    }

    private static void mark(int number, int outcome) {
        while (true) {
            int before = OUTCOMES.get(number);
            if (OUTCOMES.compareAndSet(number, before, before | outcome)) {
                return;
            }
        }
    }

    private static void startSender() {
        new Thread(() -> {
                    while (true) {
                        int number = sendsEnded;
                        try {
                            Thread.sleep(5);
                            send(number);
                        } catch (InterruptedException | RuntimeException | VirtualMachineError failedRequest) {
                            // the next request follows
                        }
                        sendsEnded = number + 1;
                    }
                })
                .start();
    }

    private static void send(int number) {
        RaftQueue<String> queue = current;
        if (queue != null) {
            if (number % 2 == 0) {
                queue.send(Integer.toString(number));
            } else {
                queue.sendAsync(Integer.toString(number)).join();
            }
            mark(number, ACKNOWLEDGED);
        }
    }

    /** One request fills the heap to the last byte and fails, at once or after a while. */
    private static void fillHeap(int round) throws InterruptedException {
        for (int size = 1 << 12; size > 0; size >>= 6) {
            try {
                while (true) {
                    Object[] more = new Object[size];
                    more[0] = rows;
                    rows = more;
                }
            } catch (OutOfMemoryError full) {
                // continues with smaller objects
            }
        }
        try {
            Thread.sleep(round % 4 * 100L);
        } catch (OutOfMemoryError full) {
            // the request ends sooner
        }
        rows = null;
    }

    /** Waits until some of the next messages are sent and handled. Returns false if the node reports its failure first. */
    private static boolean awaitProgress(BooleanSupplier failed) throws InterruptedException {
        int first = sendsEnded + 1;
        await("messages from " + first, () -> failed.getAsBoolean() || count(first, ACKNOWLEDGED | HANDLED) >= 50);
        return !failed.getAsBoolean();
    }

    private static void awaitAllHandled() throws InterruptedException {
        current = null;
        await("all acknowledged messages", () -> count(0, ACKNOWLEDGED) == 0);
        System.out.println(count(0, ACKNOWLEDGED | HANDLED) + " messages were acknowledged and handled");
    }

    private static int count(int first, int outcome) {
        int count = 0;
        for (int number = first; number <= sendsEnded; number++) {
            count += OUTCOMES.get(number) == outcome ? 1 : 0;
        }
        return count;
    }

    private static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > RECOVERY.toNanos()) {
                throw new AssertionError(
                        what + " were not handled within " + RECOVERY + "; " + sendsEnded + " sends ended");
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    /** Keeps 70 % of the heap, and sends reminders until they are rejected. Then it restarts the node. */
    private static void besideCache(Path directory) throws Exception {
        List<byte[]> cache = new ArrayList<>();
        while (cache.size() * 8_192L < Runtime.getRuntime().maxMemory() / 100 * 70) {
            cache.add(new byte[8_192 - 16]);
        }
        rows = cache.toArray();
        for (int start = 0; start < 2; start++) {
            try (RaftQueue<String> queue = RaftQueue.builder(PayloadCodec.string())
                    .directory(directory)
                    .standalone()
                    .timeout(Duration.ofSeconds(60))
                    .start()) {
                try {
                    while (true) {
                        queue.sendAll(
                                Collections.nCopies(1_000, "reminder"),
                                each -> SendOptions.none().delay(Duration.ofDays(1)));
                    }
                } catch (OverloadedException expected) {
                    System.out.println(expected.getMessage());
                }
                queue.send("plain");
                queue.node().snapshot().get();
                System.out.println("took " + queue.take());
            }
        }
    }
}
