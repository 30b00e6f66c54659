package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.server.EmbeddedLoad.check;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.management.ThreadMXBean;
import io.raftqueue.benchmark.server.JobQueue.KeyedSender;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * An application in a JVM of its own: threads send JSON jobs of 1 KiB with idempotency keys, while handlers complete
 * them. It fails unless every job runs once and is acknowledged.
 */
final class JobLoad implements DrivenJvm.Responder {
    static final int SENDERS = 32;
    static final int HANDLERS = 16;

    /** The rate that stands for no limit. */
    static final int FULL_SPEED = 0;

    /** At full speed, senders wait while more jobs are unhandled, so that the rate is one that the handlers sustain. */
    private static final int BACKLOG = 2_000;

    private static final String TEXT = "x".repeat(950);

    record Job(int number, long dueNanos, String text) {}

    private final JobQueue queue;
    private final ObjectMapper json = new ObjectMapper();
    private final List<KeyedSender> senders = new ArrayList<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(SENDERS);
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicInteger handled = new AtomicInteger();

    /** Keeps the threads that have ended. */
    private final Map<Long, Long> allocatedByThread = new HashMap<>();

    @GuardedBy("this")
    private final BitSet seen = new BitSet();

    @GuardedBy("this")
    private LongStream.Builder latencies = LongStream.builder();

    JobLoad(JobQueue queue) throws Exception {
        this.queue = queue;
        queue.startHandlers(HANDLERS, this::handle);
        while (senders.size() < SENDERS) {
            senders.add(queue.keyedSender());
        }
    }

    @Override
    public Object respondTo(String request) throws Exception {
        String[] words = request.split(" ");
        return switch (words[0]) {
            case "allocated" -> allocatedBytes();
            case "jobs" -> run(Integer.parseInt(words[1]), Long.parseLong(words[2]));
            default -> throw new IllegalArgumentException("unknown request: " + request);
        };
    }

    /**
     * Returns the nanoseconds until all jobs were handled, and their {@link Latency}. Paced jobs arrive at random times. A latency
     * counts from when the job was due, so blocked senders hide no pause.
     */
    private String run(int perSecond, long nanos) throws Exception {
        long start = System.nanoTime();
        var clock = new AtomicLong(start);
        LongSupplier arrivals = perSecond == FULL_SPEED
                ? () -> awaitBacklog(BACKLOG, 20)
                : () -> clock.addAndGet((long) (ThreadLocalRandom.current().nextExponential() * 1e9 / perSecond));
        List<Callable<Void>> tasks = new ArrayList<>();
        for (KeyedSender sender : senders) {
            tasks.add(() -> {
                for (long due = arrivals.getAsLong(); due - start < nanos; due = arrivals.getAsLong()) {
                    send(sender, due);
                }
                return null;
            });
        }
        for (Future<Void> task : threads.invokeAll(tasks)) {
            task.get();
        }
        long elapsed = awaitBacklog(0, 1) - start;
        EmbeddedLoad.awaitEmpty(queue);
        return elapsed + " " + takeLatency().line();
    }

    private void send(KeyedSender sender, long dueNanos) throws Exception {
        FaultProxy.parkUntil(dueNanos);
        int number = sent.getAndIncrement();
        sender.send("job-" + number, json.writeValueAsBytes(new Job(number, dueNanos, TEXT)));
    }

    /** Waits until at most this many jobs are unhandled, and returns the time. */
    private long awaitBacklog(int jobs, long pollMillis) {
        long start = System.nanoTime();
        while (sent.get() - handled.get() > jobs) {
            check(System.nanoTime() - start < EmbeddedLoad.TIMEOUT_NANOS, "a job did not run");
            LockSupport.parkNanos(pollMillis * 1_000_000);
        }
        return System.nanoTime();
    }

    private void handle(byte[] body) {
        try {
            Job job = json.readValue(body, Job.class);
            recordRun(job.number(), System.nanoTime() - job.dueNanos());
        } catch (IOException e) {
            DrivenJvm.halt(e);
        }
    }

    private synchronized void recordRun(int number, long latencyNanos) {
        check(!seen.get(number), "a job ran twice");
        seen.set(number);
        latencies.add(latencyNanos);
        handled.incrementAndGet();
    }

    private synchronized Latency takeLatency() {
        Latency latency = Latency.of(latencies.build());
        latencies = LongStream.builder();
        return latency;
    }

    private long allocatedBytes() {
        var bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        for (long id : bean.getAllThreadIds()) {
            allocatedByThread.merge(id, bean.getThreadAllocatedBytes(id), Math::max);
        }
        return allocatedByThread.values().stream().mapToLong(Long::longValue).sum();
    }
}
