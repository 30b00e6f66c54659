package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.server.EmbeddedQueue.Worker;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Runs workloads in the JVM of one embedded system, through its {@link EmbeddedLoad}. Each leaves the queue empty, and fails if
 * the system made too few fsyncs to be durable.
 *
 * @param disk counts the fsyncs of this system alone
 * @param fsyncNanos how long an fsync takes
 */
record EmbeddedSystem(String name, DrivenJvm jvm, FaultyDisk disk, long fsyncNanos) {
    /** The duration of a workload. */
    static final long NANOS = TimeUnit.MILLISECONDS.toNanos(Integer.getInteger("benchmark.millis", 1_000));

    /** The largest backlog. Artemis would page a much larger one to disk. */
    private static final int BACKLOG = 50_000;

    /** Messages that were sent or consumed, with the time and the fsyncs that they took. */
    private record Work(long messages, long nanos, long fsyncs) {
        Work plus(Work other) {
            return new Work(messages + other.messages, nanos + other.nanos, fsyncs + other.fsyncs);
        }
    }

    /** Fills and drains the queue once, and returns the measured one of the two steps. */
    private interface Cycle {
        Work run(long remainingNanos) throws IOException;
    }

    void passOneMessage() throws IOException {
        drain(Worker.STRICT, send("send 1", 1, NANOS));
    }

    void startWaitingHandler() throws IOException {
        jvm.ask("listen");
    }

    double blockingSendsPerSecond(int threads) throws IOException {
        return sendsPerSecond("send " + threads, threads);
    }

    double asyncSendsPerSecond() throws IOException {
        return sendsPerSecond("sendAsync", EmbeddedLoad.WINDOW);
    }

    private double sendsPerSecond(String request, int inFlight) throws IOException {
        return perSecond(inFlight, remainingNanos -> {
            Work sent = send(request, BACKLOG, remainingNanos);
            drain(Worker.PIPELINED, sent);
            return sent;
        });
    }

    double handledPerSecond(Worker worker) throws IOException {
        boolean strict = worker == Worker.STRICT;
        long backlog = strict ? Math.min(1_000, 10 + NANOS / 3 / fsyncNanos) : BACKLOG;
        return perSecond(strict ? 1 : BACKLOG, remainingNanos -> drain(worker, send("sendAsync", backlog, NANOS)));
    }

    /** Takes twice as long as the other workloads, because a slow disk yields few samples. */
    Latency sendToHandler() throws IOException {
        return Latency.parse(jvm.ask("latency", 2 * NANOS, TimeUnit.MILLISECONDS.toNanos(1) + 5 * fsyncNanos));
    }

    private double perSecond(int mostMessagesPerFsync, Cycle cycle) throws IOException {
        long end = System.nanoTime() + NANOS;
        Work total = cycle.run(NANOS);
        while (end - System.nanoTime() > NANOS / 4) {
            total = total.plus(cycle.run(end - System.nanoTime()));
        }
        assertThat(total.fsyncs() * mostMessagesPerFsync)
                .as("the messages that the %d fsyncs of %s can have made durable", total.fsyncs(), name)
                .isGreaterThanOrEqualTo(total.messages());
        return total.messages() * 1e9 / total.nanos();
    }

    private Work send(String request, long limit, long nanos) throws IOException {
        int before = disk.fsyncs();
        long[] countAndNanos = jvm.askForNumbers(request, limit, nanos);
        return new Work(countAndNanos[0], countAndNanos[1], disk.fsyncs() - before);
    }

    private Work drain(Worker worker, Work sent) throws IOException {
        int before = disk.fsyncs();
        long nanos = jvm.askForNumbers("drain", worker, sent.messages())[0];
        return new Work(sent.messages(), nanos, disk.fsyncs() - before);
    }
}
