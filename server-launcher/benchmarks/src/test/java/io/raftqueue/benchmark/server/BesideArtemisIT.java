package io.raftqueue.benchmark.server;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.server.BestPeerTable.Row;
import io.raftqueue.benchmark.server.EmbeddedQueue.Worker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares one embedded node, with its defaults, with embedded Artemis. Each system has a JVM of its own, and they work in
 * turns. Artemis runs once with each of its durable journals, and each row shows the best of them. The run fails if a system
 * makes too few fsyncs, or does not deliver each message exactly once.
 *
 * <p>{@code -Dbenchmark.journals=NIO,UNBUFFERED,AIO} selects journals, and {@code -Dbenchmark.cases=REGEX} rows by their label.
 * The p99 needs about {@code -Dbenchmark.millis=10000}, for enough samples. Needs Linux and a C compiler.
 */
@Tag("benchmark")
final class BesideArtemisIT {
    private static final List<String> SYSTEMS = Stream.concat(
                    Stream.of(BestPeerTable.OURS), EmbeddedLauncher.ARTEMIS.variants().stream())
            .toList();

    /** Soon after a start, more than half of the idle CPU time is the JVM's own. */
    private static final long SETTLING_NANOS = 120 * EmbeddedSystem.NANOS;

    /** Long enough to include the tasks that run every few seconds. */
    private static final long IDLE_NANOS = 8 * EmbeddedSystem.NANOS;

    private static final Row IDLE_CPU = Row.cost("Idle CPU, after " + SETTLING_NANOS / 1e9 + " s", " %");
    private static final Row IDLE_WAKE_UPS = Row.cost("Idle wake-ups", "/s");
    private static final Row P50 = Row.cost("Send to handler, p50", " ms");
    private static final Row P99 = Row.cost("Send to handler, p99", " ms");

    private interface Measurement {
        double of(EmbeddedSystem system) throws IOException;
    }

    private record Rate(String label, Measurement measurement) {}

    private static final List<Rate> RATES = Stream.of(
                    new Rate("Sends, 1 thread", system -> system.blockingSendsPerSecond(1)),
                    new Rate("Sends, 16 threads", system -> system.blockingSendsPerSecond(16)),
                    new Rate("Sends, 256 in flight", EmbeddedSystem::asyncSendsPerSecond),
                    new Rate("1 handler, each ack on disk", system -> system.handledPerSecond(Worker.STRICT)),
                    new Rate("1 handler, pipelined", system -> system.handledPerSecond(Worker.PIPELINED)),
                    new Rate("8 handlers", system -> system.handledPerSecond(Worker.PARALLEL)))
            .filter(rate -> Case.isSelected(rate.label()))
            .toList();

    @TempDir
    Path directory;

    /** Each fsync takes 2 ms longer, as on a cloud disk. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void onSlowDisk() throws Exception {
        var table = new BestPeerTable();
        try (var launcher = new EmbeddedLauncher(directory)) {
            if (isAnySelected(EmbeddedLauncher.START)) {
                compareStartup(launcher, table);
            }
            if (isAnySelected(IDLE_CPU, IDLE_WAKE_UPS)) {
                compareIdle(launcher, table);
            }
            if (isAnySelected(P50, P99) || !RATES.isEmpty()) {
                compareUnderLoad(launcher, table);
            }
            launcher.printFsyncTime();
        }
        table.print("Medians of " + InterleavedComparison.ROUNDS + " rounds", List.of(EmbeddedLauncher.ARTEMIS));
    }

    /** Each round starts new JVMs. */
    private static void compareStartup(EmbeddedLauncher launcher, BestPeerTable table) throws IOException {
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            launcher.startAll(SYSTEMS, table);
            launcher.killAll();
        }
    }

    /** All rounds use the same JVMs, each with one waiting handler. */
    private static void compareIdle(EmbeddedLauncher launcher, BestPeerTable table) throws Exception {
        List<EmbeddedSystem> systems = launcher.startAll(SYSTEMS, new BestPeerTable());
        for (EmbeddedSystem system : systems) {
            system.startWaitingHandler();
        }
        TimeUnit.NANOSECONDS.sleep(SETTLING_NANOS);
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            measureIdle(systems, table);
        }
        launcher.killAll();
    }

    /** All rounds use the same warm JVMs, and each begins with another system. */
    private static void compareUnderLoad(EmbeddedLauncher launcher, BestPeerTable table) throws Exception {
        var discarded = new BestPeerTable();
        List<EmbeddedSystem> systems = launcher.startAll(SYSTEMS, discarded);
        InterleavedComparison.warmUp(unused -> measureLoad(systems, discarded));
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            Collections.rotate(systems, 1);
            measureLoad(systems, table);
        }
    }

    private static boolean isAnySelected(Row... rows) {
        return Stream.of(rows).map(Row::label).anyMatch(Case::isSelected);
    }

    /** The systems idle at the same time, because only their own threads are counted. */
    private static void measureIdle(List<EmbeddedSystem> systems, BestPeerTable table) throws Exception {
        List<ThreadActivity> before = new ArrayList<>();
        for (EmbeddedSystem system : systems) {
            before.add(new ThreadActivity(system.jvm().pid()));
        }
        TimeUnit.NANOSECONDS.sleep(IDLE_NANOS);
        for (int i = 0; i < systems.size(); i++) {
            EmbeddedSystem system = systems.get(i);
            var after = new ThreadActivity(system.jvm().pid());
            table.add(IDLE_CPU, system.name(), after.percentOfCoreSince(before.get(i)));
            table.add(IDLE_WAKE_UPS, system.name(), after.wakeUpsPerSecondSince(before.get(i)));
        }
    }

    private static void measureLoad(List<EmbeddedSystem> systems, BestPeerTable table) throws IOException {
        if (isAnySelected(P50, P99)) {
            for (EmbeddedSystem system : systems) {
                Latency latency = system.sendToHandler();
                table.add(P50, system.name(), latency.p50Micros() / 1e3);
                table.add(P99, system.name(), latency.p99Micros() / 1e3);
            }
        }
        for (Rate rate : RATES) {
            for (EmbeddedSystem system : systems) {
                table.add(
                        Row.rate(rate.label()),
                        system.name(),
                        rate.measurement().of(system));
            }
        }
    }
}
