package io.raftqueue.server.benchmark;

import static io.raftqueue.server.benchmark.BestPeerTable.OURS;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.server.benchmark.BestPeerTable.Row;
import io.raftqueue.server.benchmark.EmbeddedQueue.Worker;
import io.raftqueue.server.benchmark.Workloads.Latency;
import io.raftqueue.server.faults.FaultyDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.activemq.artemis.utils.VersionLoader;
import org.junit.jupiter.api.AfterEach;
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
 * Needs Linux and a C compiler.
 */
@Tag("benchmark")
final class BesideArtemisIT {
    private static final List<String> SYSTEMS = Stream.concat(
                    Stream.of(OURS),
                    Stream.of(System.getProperty("benchmark.journals", "NIO,UNBUFFERED,AIO")
                            .split(",")))
            .toList();

    /** Long enough to include the tasks that run every few seconds. Half as much time passes before it. */
    private static final long IDLE_NANOS = 8 * EmbeddedSystem.NANOS;

    private static final Row START = Row.cost("JVM start to first ack", " s");
    private static final Row IDLE_CPU = Row.cost("Idle CPU, soon after the start", " %");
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

    private final List<ProcessGroup> running = new ArrayList<>();
    private Duration fsyncDelay;
    private long fsyncNanos;

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void onOwnDisk() throws Exception {
        compare(Duration.ZERO);
    }

    /** Each fsync takes 2 ms longer, as on a cloud disk. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void onSlowDisk() throws Exception {
        compare(Duration.ofMillis(2));
    }

    @AfterEach
    void killAll() {
        running.forEach(ProcessGroup::close);
        running.clear();
    }

    private void compare(Duration delay) throws Exception {
        fsyncDelay = delay;
        fsyncNanos = medianFsyncNanos() + delay.toNanos();
        EmbeddedArtemis.extractNativeLibrary(directory);
        var table = new BestPeerTable();
        if (isAnySelected(START, IDLE_CPU, IDLE_WAKE_UPS)) {
            compareIdle(table);
        }
        if (isAnySelected(P50, P99) || !RATES.isEmpty()) {
            compareUnderLoad(table);
        }
        System.out.printf(
                "Medians of %d rounds; an fsync takes %d us.%n", InterleavedComparison.ROUNDS, fsyncNanos / 1_000);
        table.print("Artemis " + VersionLoader.getVersion().getFullVersion());
    }

    /** Each round starts new JVMs. */
    private void compareIdle(BestPeerTable table) throws Exception {
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            measureIdle(startAll(table), table);
            killAll();
        }
    }

    /** All rounds use the same warm JVMs, and each begins with another system. */
    private void compareUnderLoad(BestPeerTable table) throws Exception {
        var discarded = new BestPeerTable();
        List<EmbeddedSystem> systems = startAll(discarded);
        InterleavedComparison.warmUp(unused -> measureLoad(systems, discarded));
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            Collections.rotate(systems, 1);
            measureLoad(systems, table);
        }
    }

    private static boolean isAnySelected(Row... rows) {
        return Stream.of(rows).map(Row::label).anyMatch(Case::isSelected);
    }

    /** Starts the systems one after another in new directories, and measures how long each takes. */
    private List<EmbeddedSystem> startAll(BestPeerTable table) throws IOException {
        List<EmbeddedSystem> systems = new ArrayList<>();
        for (String name : SYSTEMS) {
            Path home = Files.createTempDirectory(directory, name);
            FaultyDisk disk = FaultyDisk.below(home, directory).slowFsync(fsyncDelay);
            var group = new ProcessGroup(home, disk.environment());
            running.add(group);
            long start = System.nanoTime();
            var system = new EmbeddedSystem(name, launch(group, name), disk, fsyncNanos);
            system.passOneMessage();
            table.add(START, name, (System.nanoTime() - start) / 1e9);
            systems.add(system);
        }
        return systems;
    }

    private LoadJvm launch(ProcessGroup group, String name) throws IOException {
        String data = group.directory().resolve("data").toString();
        return name.equals(OURS)
                ? new LoadJvm(group, name, List.of(), EmbeddedRaftQueue.class, data)
                : new LoadJvm(
                        group,
                        name,
                        List.of("-Djava.library.path=" + directory),
                        EmbeddedArtemis.class,
                        data,
                        name,
                        Long.toString(fsyncNanos));
    }

    /** Each system has one waiting handler. They idle at the same time, because only their own threads are counted. */
    private static void measureIdle(List<EmbeddedSystem> systems, BestPeerTable table) throws Exception {
        for (EmbeddedSystem system : systems) {
            system.startWaitingHandler();
        }
        TimeUnit.NANOSECONDS.sleep(IDLE_NANOS / 2);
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

    /** Times writes of one block into a preallocated file, as a journal makes them. */
    private long medianFsyncNanos() throws IOException {
        long[] nanos = new long[201];
        Path probe = Files.write(directory.resolve("probe"), new byte[4096 * nanos.length]);
        try (FileChannel file = FileChannel.open(probe, StandardOpenOption.WRITE)) {
            for (int i = 0; i < nanos.length; i++) {
                long start = System.nanoTime();
                file.write(ByteBuffer.allocate(4096));
                file.force(false);
                nanos[i] = System.nanoTime() - start;
            }
        }
        Arrays.sort(nanos);
        return nanos[nanos.length / 2];
    }
}
