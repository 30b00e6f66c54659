package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.server.BestPeerTable.OURS;
import static io.raftqueue.benchmark.server.EmbeddedLauncher.FSYNC_DELAY;
import static io.raftqueue.benchmark.server.JobLoad.FULL_SPEED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Role;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.server.BestPeerTable.Row;
import io.raftqueue.released.Releases;
import io.raftqueue.simulation.Postgres;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import io.raftqueue.system.harness.ReleasedJars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
 * Compares an application's first minutes under {@link JobLoad}, with each fsync 2 ms slower. One system runs at a time. Each
 * round starts new processes, and begins with another system. Needs Linux and a C compiler.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class BesideJobsIT {
    private static final String DB_SCHEDULER = "db-scheduler";
    private static final int PACED = 500;

    private final BestPeerTable table = new BestPeerTable();

    @TempDir
    Path directory;

    /** Beside the best journal of embedded Artemis, and beside db-scheduler, whose CPU time includes PostgreSQL's. */
    @Test
    void onOneNode() throws Exception {
        List<String> systems = new ArrayList<>(EmbeddedLauncher.SYSTEMS);
        systems.add(DB_SCHEDULER);
        try (var launcher = new EmbeddedLauncher(directory)) {
            for (String name : turns(systems)) {
                if (name.equals(DB_SCHEDULER)) {
                    measureDbScheduler();
                } else {
                    EmbeddedSystem system = launcher.start(name);
                    measure(
                            name,
                            new Application(
                                    system.jvm(),
                                    system.disk(),
                                    List.of(system.jvm().pid())));
                    launcher.killAll();
                }
            }
            // Startup is timed in other JVMs, because its message would warm up the code for the first jobs.
            for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
                launcher.startAll(table);
                launcher.killAll();
            }
            launcher.printBesideArtemis(table);
        }
        table.print(DB_SCHEDULER, List.of(DB_SCHEDULER));
    }

    /** Beside {@code -Dbenchmark.release=COMMIT}. CPU time is that of all three members, and allocation that of the follower. */
    @Test
    void insideFollower() throws Exception {
        String release = System.getProperty("benchmark.release", Releases.newest());
        Path releasedJar = ReleasedJars.of(release);
        FaultyDisk disk = FaultyDisk.below(directory, directory).slowFsync(FSYNC_DELAY);
        for (String name : turns(List.of(OURS, release))) {
            Path jar = name.equals(OURS) ? LoadJvm.shippedJar() : releasedJar;
            try (var cluster =
                    new EmbeddedCluster(Files.createTempDirectory(directory, name), jar, disk.environment())) {
                DrivenJvm follower = cluster.firstWith(Role.FOLLOWER);
                measure(name, new Application(follower, disk, cluster.pids()));
                EmbeddedCluster.assertStillHas(follower, Role.FOLLOWER);
            }
        }
        table.print(release, List.of(release));
    }

    /** Returns the systems in the order of all rounds. */
    private static List<String> turns(List<String> systems) {
        List<String> order = new ArrayList<>(systems);
        List<String> turns = new ArrayList<>();
        for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
            turns.addAll(order);
            Collections.rotate(order, 1);
        }
        return turns;
    }

    private void measureDbScheduler() throws Exception {
        // PostgreSQL may run as another user, who cannot enter the test's directory.
        Path home = Files.createTempDirectory("postgres-");
        FaultyDisk disk = FaultyDisk.below(home, home).slowFsync(FSYNC_DELAY);
        try (var postgres = new Postgres(home, disk.environment(), EmbeddedDbScheduler.POSTGRES_OPTIONS);
                var group = new ProcessGroup(directory)) {
            var jvm = LoadJvm.start(
                    group, DB_SCHEDULER, LoadJvm.shippedJar(), List.of(), EmbeddedDbScheduler.class, postgres.url());
            measure(DB_SCHEDULER, new Application(jvm, disk, List.of(jvm.pid(), postgres.pid())));
        }
    }

    private void measure(String name, Application application) throws Exception {
        Phase cold = application.run(PACED, 10);
        InterleavedComparison.warmUp(unused -> application.run(FULL_SPEED, 5));
        Phase full = application.run(FULL_SPEED, 10);
        application.run(PACED, 5); // lets the cleanup after full speed finish
        Phase paced = application.run(PACED, 15);

        String atRate = "At " + PACED + "/s: ";
        String atFirst = "The first " + 10 * EmbeddedSystem.NANOS / 1e9 + " s: ";
        table.add(Row.rate("Jobs at full speed"), name, full.jobs() * 1e9 / full.nanos());
        table.add(Row.cost(atRate + "send to handler, p50", " ms"), name, paced.p50Nanos() / 1e6);
        table.add(Row.cost(atRate + "send to handler, p99", " ms"), name, paced.p99Nanos() / 1e6);
        table.add(Row.cost(atRate + "CPU for a job", " us"), name, paced.cpuNanos() / 1e3 / paced.jobs());
        table.add(Row.cost(atRate + "allocated for a job", " KB"), name, paced.allocatedBytes() / 1e3 / paced.jobs());
        table.add(Row.cost(atFirst + "send to handler, p99", " ms"), name, cold.p99Nanos() / 1e6);
        table.add(Row.cost(atFirst + "CPU", " cores"), name, (double) cold.cpuNanos() / cold.nanos());
    }

    private record Phase(long jobs, long nanos, long p50Nanos, long p99Nanos, long cpuNanos, long allocatedBytes) {}

    /** @param pids the processes whose CPU time counts, with that of their running children */
    private record Application(DrivenJvm jvm, FaultyDisk disk, List<Long> pids) {
        /** @param length in units of {@code -Dbenchmark.millis} */
        Phase run(int perSecond, int length) throws IOException {
            long allocatedBefore = allocatedBytes(); // comes first, because it waits for a new JVM to start
            long fsyncsBefore = disk.count(FaultyDisk.Count.SLOWED_FSYNCS);
            long cpuBefore = cpuNanos();
            long[] result = jvm.askForNumbers("jobs", perSecond, length * EmbeddedSystem.NANOS);
            var phase = new Phase(
                    result[0],
                    result[1],
                    result[2],
                    result[3],
                    cpuNanos() - cpuBefore,
                    allocatedBytes() - allocatedBefore);
            assertThat((disk.count(FaultyDisk.Count.SLOWED_FSYNCS) - fsyncsBefore) * JobLoad.SENDERS)
                    .as("the jobs that the delayed fsyncs can have made durable in %s", disk)
                    .isGreaterThanOrEqualTo(phase.jobs());
            return phase;
        }

        private long allocatedBytes() throws IOException {
            return Long.parseLong(jvm.ask("allocated"));
        }

        private long cpuNanos() {
            return pids.stream()
                    .map(pid -> ProcessHandle.of(pid).orElseThrow())
                    .flatMap(process -> Stream.concat(Stream.of(process), process.children()))
                    .flatMap(process -> process.info().totalCpuDuration().stream())
                    .mapToLong(Duration::toNanos)
                    .sum();
        }
    }
}
