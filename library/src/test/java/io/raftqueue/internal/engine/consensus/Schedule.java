package io.raftqueue.internal.engine.consensus;

import static io.raftqueue.internal.engine.consensus.RaftMessageCodecTest.decode;
import static io.raftqueue.internal.engine.consensus.RaftMessageCodecTest.encode;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * One randomized run of a cluster, determined by its seed: lost, duplicated, delayed and reordered messages; one-way
 * and full partitions; crashes that lose unsynced data; clock drift; frozen, wiped, added and removed servers;
 * snapshots; leadership transfers; full disks; retrying clients; and reads. Finally all faults are healed and the queue
 * is drained.
 */
final class Schedule {
    /** The result of a schedule, and whether it reached the bug-prone states. */
    public record Outcome(
            long seed,
            List<String> violations,
            int steps,
            boolean tailAtElection,
            boolean membershipChanged,
            boolean snapshotInstalled,
            int operations,
            long fingerprint) {}

    private static final int STEPS = 500;
    private static final int CLIENTS = 4;

    final SimulatedCluster cluster;
    private final long seed;
    private final RandomGenerator random;
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final ScheduleFaults faults;
    private final int voters;
    private int steps;

    Schedule(long seed, int voters, EngineAssignment engine) {
        this.seed = seed;
        this.cluster = new SimulatedCluster(seed, engine, SimulatedCluster.smallOptions());
        this.random = new SplittableRandom(seed ^ 0x5DEECE66DL);
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(new SimulatedClient(i + 1, cluster));
        }
        this.voters = voters;
        this.faults = new ScheduleFaults(cluster, clients, random);
    }

    Outcome run() {
        try {
            cluster.bootstrap(voters, faults.favoursMembership() ? 2 : 0);
            cluster.servers.forEach(s -> s.clockRate = 0.9 + random.nextInt(21) / 100.0);
            if (random.nextInt(10) > 0) {
                cluster.elect(cluster.servers.get(random.nextInt(voters)));
            }
            while (steps < STEPS && cluster.checks.violations.isEmpty()) {
                steps++;
                step();
            }
            if (cluster.checks.violations.isEmpty()) {
                new HealingPhase(cluster, clients).run();
            }
        } catch (IllegalStateException | IllegalArgumentException | AssertionError e) {
            cluster.checks.reportViolation("a server stopped, or none was elected: " + e.getMessage());
        }
        if (cluster.checks.violations.isEmpty()) {
            cluster.history.violations().forEach(cluster.checks::reportViolation);
        }
        long fingerprint = 0;
        for (SimulatedServer s : cluster.servers) {
            fingerprint = fingerprint * 31 + s.applied * 7 + s.state.hash() + s.storage.term();
        }
        return new Outcome(
                seed,
                List.copyOf(cluster.checks.violations),
                steps,
                cluster.checks.leaderChangesWithTail > 0,
                cluster.checks.configurationsCommitted > 0,
                cluster.installs > 0,
                cluster.history.operations(),
                fingerprint);
    }

    private void step() {
        int roll = random.nextInt(1000);
        if (roll < 550) {
            deliver();
        } else if (roll < 580) {
            flushAny();
        } else if (roll < 680) {
            faults.syncAny();
        } else if (roll < 740) {
            cluster.advance(random.nextInt(8) == 0 ? 200 + random.nextInt(2000) : 5 + random.nextInt(120));
        } else if (roll < 930) {
            client();
        } else if (roll < 950) {
            SimulatedServer s = faults.randomServer();
            if (s.up && !s.paused) {
                cluster.read(s);
            }
        } else {
            faults.inject(random.nextInt(80));
        }
    }

    private void deliver() {
        int n = cluster.servers.size();
        int start = random.nextInt(n * n);
        for (int i = 0; i < n * n; i++) {
            int link = (start + i) % (n * n);
            int from = link / n;
            int to = link % n;
            if (cluster.network.pending(from, to) && !cluster.servers.get(to).paused) {
                int roll = random.nextInt(100);
                Envelope e = cluster.network.poll(from, to, roll < 6);
                if (roll >= 97) {
                    cluster.log(() -> "lost: " + SimulatedNetwork.brief(e.message()));
                    return;
                }
                if (roll >= 95) {
                    cluster.network.duplicate(from, to, e);
                }
                cluster.deliver(to, random.nextInt(64) == 0 ? decode(encode(e)) : e);
                SimulatedServer s = cluster.servers.get(to);
                if (s.up && random.nextInt(5) > 0) {
                    s.flush();
                }
                return;
            }
        }
        flushAny();
    }

    private void flushAny() {
        int n = cluster.servers.size();
        int start = random.nextInt(n);
        for (int i = 0; i < n; i++) {
            SimulatedServer s = cluster.servers.get((start + i) % n);
            if (s.up && !s.paused && s.dirty) {
                s.flush();
                return;
            }
        }
    }

    private void client() {
        SimulatedClient c = clients.get(random.nextInt(clients.size()));
        if (!c.busy()) {
            c.begin(random.nextInt(5) < 3 ? SimulatedQueue.SEND : SimulatedQueue.TAKE);
        } else if (cluster.now - c.submittedAt < 400 * SimulatedCluster.MILLI && random.nextInt(4) > 0) {
            return;
        }
        List<SimulatedServer> leaders =
                cluster.servers.stream().filter(SimulatedServer::leads).toList();
        if (!leaders.isEmpty()) {
            SimulatedServer s = leaders.get(random.nextInt(leaders.size()));
            c.submit(s);
            if (random.nextBoolean()) {
                s.flush();
            }
        }
    }
}
