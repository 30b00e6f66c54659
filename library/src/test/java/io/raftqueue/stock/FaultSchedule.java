package io.raftqueue.stock;

import java.util.List;
import java.util.SplittableRandom;

/**
 * A seeded random schedule for either implementation: delayed messages, slow servers, partitions, crashes, forced
 * elections, writes and optionally reads. Disks and links are reliable: messages are lost only to a partition or a
 * crash. All faults are healed at the end.
 */
public final class FaultSchedule {
    /**
     * The result of a schedule.
     *
     * @param stuck whether safety held, but the cluster ended without a leader or did not converge
     */
    public record Outcome(
            long seed, List<String> violations, boolean stuck, int acked, int completedReads, int leaderChanges) {
        public boolean broken() {
            return !violations.isEmpty();
        }
    }

    private static final int STEPS = 600;
    private static final int MAX_RECOVERY_ROUNDS = 300;

    private final long seed;
    private final EngineCluster cluster;
    private final boolean reads;
    private final SplittableRandom random;
    private long nextValue = 1;
    private int leaderChanges;
    private int lastLeader = -1;

    public FaultSchedule(long seed, EngineCluster cluster, boolean reads) {
        this.seed = seed;
        this.cluster = cluster;
        this.reads = reads;
        this.random = new SplittableRandom(seed);
    }

    public Outcome run() {
        cluster.whileBlocked(() -> {
            for (int left = random.nextInt(16); left > 0; left--) {
                step(random.nextInt(960));
            }
        });
        settle(60);
        for (int i = 0; i < STEPS && cluster.checker().violations().isEmpty(); i++) {
            step(random.nextInt(1000));
        }
        boolean converged = cluster.checker().violations().isEmpty() && recovers();
        RaftSafetyChecker checker = cluster.checker();
        return new Outcome(
                seed,
                List.copyOf(checker.violations()),
                !converged && checker.violations().isEmpty(),
                checker.acked(),
                checker.completedReads(),
                leaderChanges);
    }

    private int any() {
        return random.nextInt(cluster.size());
    }

    private void step(int roll) {
        if (roll < 30) {
            cluster.triggerElection(any());
        } else if (roll < 430) {
            deliverAny();
        } else if (roll < 590) {
            cluster.work(any());
        } else if (roll < 690) {
            cluster.tick(any());
        } else if (roll < 800) {
            deliverAnyView();
        } else if (roll < 910) {
            client();
        } else if (roll < 935) {
            partition();
        } else if (roll < 960) {
            cluster.partition(new boolean[cluster.size()]);
        } else {
            int server = any();
            if (!cluster.up(server)) {
                cluster.start(server);
            } else if (roll < 975) {
                cluster.crash(server);
            }
        }
    }

    private void deliverAnyView() {
        int start = any();
        for (int i = 0; i < cluster.size(); i++) {
            if (cluster.deliverView((start + i) % cluster.size())) {
                return;
            }
        }
    }

    private void partition() {
        boolean[] side = new boolean[cluster.size()];
        side[lastLeader >= 0 && random.nextBoolean() ? lastLeader : any()] = true;
        if (cluster.size() > 3) {
            side[any()] = true;
        }
        cluster.partition(side);
    }

    private void deliverAny() {
        int n = cluster.size();
        int start = random.nextInt(n * n);
        for (int i = 0; i < n * n; i++) {
            int link = (start + i) % (n * n);
            if (cluster.deliver(link / n, link % n)) {
                return;
            }
        }
    }

    private void client() {
        int start = any();
        for (int i = 0; i < cluster.size(); i++) {
            int server = (start + i) % cluster.size();
            if (cluster.up(server) && cluster.leads(server)) {
                if (server != lastLeader) {
                    leaderChanges++;
                    lastLeader = server;
                }
                if (reads && random.nextInt(3) == 0) {
                    cluster.read(server);
                } else {
                    cluster.write(server, nextValue++);
                }
                return;
            }
        }
    }

    /** Delivers and processes all messages and advances time, for the given number of rounds. */
    private void settle(int rounds) {
        for (int round = 0; round < rounds; round++) {
            settleOnce();
        }
    }

    private void settleOnce() {
        int n = cluster.size();
        for (int server = 0; server < n; server++) {
            if (!cluster.up(server)) {
                continue;
            }
            while (cluster.deliverView(server)) {
                cluster.work(server);
            }
            for (int from = 0; from < n; from++) {
                while (cluster.deliver(from, server)) {
                    cluster.work(server);
                }
            }
            cluster.work(server);
            cluster.tick(server);
        }
    }

    /** Heals all faults, then writes until all servers have applied the same values, including new ones. */
    private boolean recovers() {
        cluster.whileBlocked(this::deliverAll);
        cluster.partition(new boolean[cluster.size()]);
        for (int server = 0; server < cluster.size(); server++) {
            if (!cluster.up(server)) {
                cluster.start(server);
            }
        }
        settle(20);
        int before = cluster.checker().acked();
        for (int round = 0;
                round < MAX_RECOVERY_ROUNDS && cluster.checker().violations().isEmpty();
                round++) {
            client();
            settleOnce();
            if (cluster.checker().acked() > before + 3) {
                settle(10);
                List<Long> values = cluster.values(0);
                boolean equal = true;
                for (int server = 1; server < cluster.size(); server++) {
                    equal &= cluster.values(server).equals(values);
                }
                if (equal) {
                    cluster.checker().checkFinalState(values);
                    return true;
                }
            }
        }
        return false;
    }

    private void deliverAll() {
        int n = cluster.size();
        for (int round = 0; round < 4; round++) {
            for (int link = 0; link < n * n; link++) {
                while (cluster.deliver(link / n, link % n)) {
                    cluster.work(link % n);
                }
            }
        }
    }
}
