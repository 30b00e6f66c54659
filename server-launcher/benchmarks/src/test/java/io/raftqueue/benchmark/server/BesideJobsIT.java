package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.server.BestPeerTable.OURS;
import static io.raftqueue.benchmark.server.EmbeddedLauncher.FSYNC_DELAY;
import static io.raftqueue.benchmark.server.EmbeddedSystem.NANOS;
import static io.raftqueue.benchmark.server.JobLoad.FULL_SPEED;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Role;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.server.BestPeerTable.Peer;
import io.raftqueue.benchmark.server.BestPeerTable.Row;
import io.raftqueue.benchmark.server.JobApplication.Phase;
import io.raftqueue.simulation.Postgres;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import io.raftqueue.system.harness.ReleasedJars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares systems under {@link JobLoad}, with each fsync 2 ms slower. The {@linkplain io.raftqueue.benchmark.bare bare writer} shows
 * the limit. One system runs at a time. Each round starts new processes, and begins with another system. CPU time is that of all
 * of a system's processes, and allocation that of the application's JVM. Needs Linux and a C compiler.
 *
 * <p>{@code -Dbenchmark.peers=bare,TLS,Artemis,db-scheduler} selects what runs beside RaftQueue, and
 * {@code -Dbenchmark.release=COMMIT} adds a release.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class BesideJobsIT {
    private static final String BARE = "bare";
    private static final String TLS = "TLS";
    private static final String ARTEMIS = "Artemis";
    private static final String DB_SCHEDULER = "db-scheduler";
    private static final List<String> PEERS = List.of(BARE, TLS, ARTEMIS, DB_SCHEDULER);
    private static final @Nullable String RELEASE = System.getProperty("benchmark.release");

    private static final int PACED = 500;

    /** A single JVM has the cores to itself, so it finishes compiling sooner than a cluster. */
    private static final long ONE_NODE_WARM_UP_NANOS = InterleavedComparison.warmUpNanos(25);

    private final BestPeerTable warm = new BestPeerTable();
    private final BestPeerTable cold = new BestPeerTable();

    @TempDir
    Path directory;

    /** Beside the best journal of embedded Artemis, and beside db-scheduler on PostgreSQL. */
    @Test
    void onOneNode() throws Exception {
        List<Peer> peers = selectPeers(BARE, ARTEMIS, DB_SCHEDULER);
        try (var launcher = new EmbeddedLauncher(directory)) {
            for (String name : turns(systems(peers))) {
                switch (name) {
                    case BARE -> measureBare(1, Place.LEADER, ONE_NODE_WARM_UP_NANOS);
                    case DB_SCHEDULER -> measureDbScheduler();
                    default -> measureEmbedded(name, launcher);
                }
            }
            List<String> embedded = new ArrayList<>(systems(peers));
            embedded.removeAll(List.of(BARE, DB_SCHEDULER));
            // Startup is timed in other JVMs, because its message would warm up the code for the first jobs.
            for (int round = 0; round < InterleavedComparison.ROUNDS; round++) {
                launcher.startAll(embedded, cold);
                launcher.killAll();
            }
            launcher.printFsyncTime();
        }
        print("One node", peers);
    }

    @Test
    void insideLeader() throws Exception {
        onThreeMembers("Inside the leader", Place.LEADER);
    }

    @Test
    void insideFollower() throws Exception {
        onThreeMembers("Inside a follower", Place.FOLLOWER);
    }

    @Test
    void throughClient() throws Exception {
        onThreeMembers("Through a client", Place.CLIENT);
    }

    /** With TLS, the members use it among themselves and with the client. */
    private void onThreeMembers(String title, Place place) throws Exception {
        List<Peer> peers = selectPeers(BARE, TLS);
        for (String name : turns(systems(peers))) {
            if (name.equals(BARE)) {
                measureBare(EmbeddedCluster.SIZE, place, InterleavedComparison.WARM_UP_NANOS);
            } else {
                measureCluster(name, place);
            }
        }
        print(title, peers);
    }

    /** Returns those of the candidates that the properties select, and the release. */
    private static List<Peer> selectPeers(String... candidates) {
        List<String> selected = Stream.of(System.getProperty("benchmark.peers", String.join(",", PEERS))
                        .split(","))
                .filter(name -> !name.isEmpty())
                .toList();
        assertThat(selected).as("benchmark.peers").isSubsetOf(PEERS);
        List<Peer> peers = new ArrayList<>();
        Stream.of(candidates)
                .filter(selected::contains)
                .forEach(name -> peers.add(name.equals(ARTEMIS) ? EmbeddedLauncher.ARTEMIS : Peer.of(name)));
        if (RELEASE != null) {
            ReleasedJars.of(RELEASE); // a missing jar must not end the run after minutes
            peers.add(Peer.of(RELEASE));
        }
        return peers;
    }

    private static List<String> systems(List<Peer> peers) {
        return Stream.concat(Stream.of(OURS), peers.stream().flatMap(peer -> peer.variants().stream()))
                .toList();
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

    private void measureEmbedded(String name, EmbeddedLauncher launcher) throws IOException {
        EmbeddedSystem system = launcher.start(name);
        measure(
                name,
                new JobApplication(
                        system.jvm(), system.disk(), List.of(system.jvm().pid())),
                ONE_NODE_WARM_UP_NANOS);
        launcher.killAll();
    }

    private void measureDbScheduler() throws Exception {
        // PostgreSQL may run as another user, who cannot enter the test's directory.
        Path home = Files.createTempDirectory("postgres-");
        FaultyDisk disk = slowDisk(home);
        try (var postgres = new Postgres(home, disk.environment(), EmbeddedDbScheduler.POSTGRES_OPTIONS);
                var group = new ProcessGroup(directory)) {
            var jvm = LoadJvm.start(
                    group, DB_SCHEDULER, LoadJvm.shippedJar(), List.of(), EmbeddedDbScheduler.class, postgres.url());
            measure(
                    DB_SCHEDULER,
                    new JobApplication(jvm, disk, List.of(jvm.pid(), postgres.pid())),
                    ONE_NODE_WARM_UP_NANOS);
        }
    }

    private void measureBare(int members, Place place, long warmUpNanos) throws IOException {
        Path home = Files.createTempDirectory(directory, BARE);
        FaultyDisk disk = slowDisk(home);
        try (var cluster = new BareCluster(home, disk.environment())) {
            DrivenJvm application = cluster.startApplication(members, place);
            measure(BARE, new JobApplication(application, disk, cluster.pids()), warmUpNanos);
        }
    }

    private void measureCluster(String name, Place place) throws IOException {
        Path home = Files.createTempDirectory(directory, name);
        FaultyDisk disk = slowDisk(home);
        Path jar = name.equals(RELEASE) ? ReleasedJars.of(name) : LoadJvm.shippedJar();
        try (var cluster = new EmbeddedCluster(home, jar, disk.environment(), name.equals(TLS))) {
            Role role = place == Place.FOLLOWER ? Role.FOLLOWER : Role.LEADER;
            DrivenJvm member = cluster.firstWith(role);
            DrivenJvm application = place == Place.CLIENT ? cluster.startClientOf(member) : member;
            measure(name, new JobApplication(application, disk, cluster.pids()), InterleavedComparison.WARM_UP_NANOS);
            EmbeddedCluster.assertStillHas(member, role);
        }
    }

    private static FaultyDisk slowDisk(Path home) throws IOException {
        return FaultyDisk.below(home, home).slowFsync(FSYNC_DELAY);
    }

    private void measure(String name, JobApplication application, long warmUpNanos) throws IOException {
        Phase first = application.run(PACED, 10 * NANOS);
        Phase warmUp = application.run(FULL_SPEED, Math.max(warmUpNanos, NANOS));
        Phase full = application.run(FULL_SPEED, 10 * NANOS);
        application.run(PACED, 5 * NANOS); // lets the cleanup after full speed finish
        Phase paced = application.run(PACED, 15 * NANOS);

        String atFirst = "The first " + 10 * NANOS / 1e9 + " s at " + PACED + "/s: ";
        addLatency(cold, atFirst, name, first);
        cold.add(Row.cost(atFirst + "CPU", " cores"), name, (double) first.cpuNanos() / first.nanos());
        cold.add(Row.rate("Jobs at full speed during the warm-up"), name, warmUp.jobsPerSecond());

        String atRate = "At " + PACED + "/s: ";
        warm.add(Row.rate("Jobs at full speed"), name, full.jobsPerSecond());
        addLatency(warm, atRate, name, paced);
        warm.add(Row.cost(atRate + "CPU of all processes for a job", " us"), name, paced.cpuMicrosPerJob());
        warm.add(Row.cost(atRate + "allocated for a job", " KB"), name, paced.allocatedBytes() / 1e3 / paced.jobs());

        // Keeps the finished turns of a long run that fails later.
        System.out.printf(
                Locale.ROOT,
                "%s: %.0f jobs/s; %sp50 %.0f us, p99 %.0f us, CPU %.0f us%n",
                name,
                full.jobsPerSecond(),
                atRate,
                paced.latency().p50Micros(),
                paced.latency().p99Micros(),
                paced.cpuMicrosPerJob());
    }

    private static void addLatency(BestPeerTable table, String prefix, String name, Phase phase) {
        table.add(
                Row.cost(prefix + "send to handler, p50", " ms"),
                name,
                phase.latency().p50Micros() / 1e3);
        table.add(
                Row.cost(prefix + "send to handler, p99", " ms"),
                name,
                phase.latency().p99Micros() / 1e3);
    }

    private void print(String title, List<Peer> peers) {
        System.out.printf("%nMedians of %d rounds.%n", InterleavedComparison.ROUNDS);
        warm.print(title + ", warm", peers);
        cold.print(title + ", cold", peers);
    }
}
