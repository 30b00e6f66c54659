package io.raftqueue.benchmark.server;

import io.raftqueue.benchmark.server.EmbeddedQueue.Sender;
import io.raftqueue.benchmark.server.EmbeddedQueue.Worker;
import io.raftqueue.system.harness.DrivenJvm;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and consumes messages of 100 bytes in the JVM of an embedded system, as {@link EmbeddedSystem} requests. It uses no
 * test library, because loading one would count toward the system's startup time.
 */
final class EmbeddedLoad implements DrivenJvm.Responder {
    /** The most sends in flight. */
    static final int WINDOW = 256;

    static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final EmbeddedQueue queue;
    private final List<Sender> blockingSenders = new ArrayList<>();
    private @Nullable Sender asyncSender;
    private @Nullable JobLoad jobs;

    EmbeddedLoad(EmbeddedQueue queue) {
        this.queue = queue;
    }

    @Override
    public Object respondTo(String request) throws Exception {
        String[] words = request.split(" ");
        return switch (words[0]) {
            case "send" ->
                send(blockingSenders(Integer.parseInt(words[1])), Integer.parseInt(words[2]), Long.parseLong(words[3]));
            case "sendAsync" -> send(List.of(asyncSender()), Integer.parseInt(words[1]), Long.parseLong(words[2]));
            case "drain" -> drain(Worker.valueOf(words[1]), Integer.parseInt(words[2]));
            case "latency" -> latency(Long.parseLong(words[1]), Long.parseLong(words[2]));
            case "listen" -> listen();
            default -> jobs().respondTo(request);
        };
    }

    private JobLoad jobs() throws Exception {
        if (jobs == null) {
            jobs = new JobLoad(queue);
        }
        return jobs;
    }

    private List<Sender> blockingSenders(int count) throws Exception {
        while (blockingSenders.size() < count) {
            blockingSenders.add(queue.blockingSender());
        }
        return blockingSenders.subList(0, count);
    }

    private Sender asyncSender() throws Exception {
        if (asyncSender == null) {
            asyncSender = queue.asyncSender();
        }
        return asyncSender;
    }

    /** Sends the numbers from 0 on a thread for each sender until either limit. Returns their count and the nanoseconds. */
    private static String send(List<Sender> senders, int limit, long nanos) throws Exception {
        var next = new AtomicInteger();
        var window = new Semaphore(WINDOW);
        long start = System.nanoTime();
        List<FutureTask<?>> tasks = new ArrayList<>();
        for (Sender sender : senders) {
            var task = new FutureTask<>(() -> {
                for (int number = next.getAndIncrement(); number < limit; number = next.getAndIncrement()) {
                    acquire(window, 1, "a send is not confirmed");
                    sender.send(body(number), window::release);
                    if (System.nanoTime() - start > nanos) {
                        break;
                    }
                }
                return null;
            });
            tasks.add(task);
            new Thread(task, "sender").start();
        }
        for (FutureTask<?> task : tasks) {
            task.get();
        }
        acquire(window, WINDOW, "a send is not confirmed");
        return Math.min(limit, next.get()) + " " + (System.nanoTime() - start);
    }

    /** Expects each number below the count exactly once. Returns the nanoseconds until all are acknowledged. */
    private long drain(Worker worker, int count) throws Exception {
        var deliveries = new AtomicIntegerArray(count);
        var missing = new CountDownLatch(count);
        long start = System.nanoTime();
        try (AutoCloseable running = consume(worker, number -> {
            check(number < count && deliveries.getAndIncrement((int) number) == 0, "a message is repeated");
            missing.countDown();
        })) {
            check(missing.await(TIMEOUT_NANOS, TimeUnit.NANOSECONDS), "a message is not delivered");
        }
        awaitEmpty(queue);
        return System.nanoTime() - start;
    }

    /**
     * Sends one message at a time to a waiting handler. Returns the {@link Latency}.
     *
     * @param pauseNanos the time after each message, in which its ack completes
     */
    private String latency(long nanos, long pauseNanos) throws Exception {
        Sender sender = blockingSenders(1).get(0);
        List<Long> latencies = new ArrayList<>();
        var handled = new Semaphore(0);
        try (AutoCloseable running = consume(Worker.STRICT, sentAt -> {
            latencies.add(System.nanoTime() - sentAt);
            handled.release();
        })) {
            for (long start = System.nanoTime(); latencies.size() < 2 || System.nanoTime() - start < nanos; ) {
                sender.send(body(System.nanoTime()), () -> {});
                acquire(handled, 1, "a message is not delivered");
                TimeUnit.NANOSECONDS.sleep(pauseNanos);
            }
        }
        awaitEmpty(queue);
        check(handled.availablePermits() == 0, "a message is repeated");
        latencies.remove(0); // includes the start of the worker
        return Latency.of(latencies.stream().mapToLong(Long::longValue)).line();
    }

    /** Leaves a handler waiting for the rest of the JVM's life. */
    private String listen() throws Exception {
        consume(Worker.STRICT, number -> check(false, "a message is repeated"));
        return "listening";
    }

    private AutoCloseable consume(Worker worker, LongConsumer handler) throws Exception {
        return queue.consume(
                worker, body -> handler.accept(ByteBuffer.wrap(body).getLong()));
    }

    static void awaitEmpty(JobQueue queue) throws Exception {
        for (long start = System.nanoTime(); !queue.isEmpty(); LockSupport.parkNanos(200_000)) {
            check(System.nanoTime() - start < TIMEOUT_NANOS, "a handled message remains in the queue");
        }
    }

    private static byte[] body(long number) {
        return ByteBuffer.allocate(100).putLong(number).array();
    }

    private static void acquire(Semaphore semaphore, int permits, String problem) throws InterruptedException {
        check(semaphore.tryAcquire(permits, TIMEOUT_NANOS, TimeUnit.NANOSECONDS), problem);
    }

    static void check(boolean condition, String problem) {
        if (!condition) {
            DrivenJvm.halt(new AssertionError(problem));
        }
    }
}
