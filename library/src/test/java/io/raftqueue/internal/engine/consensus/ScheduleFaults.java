package io.raftqueue.internal.engine.consensus;

import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** Injects faults into a {@link Schedule}. */
final class ScheduleFaults {
    /** The kind of fault that a schedule favours. */
    private enum Bias {
        ANYTHING,
        MEMBERSHIP,
        CRASHES,
        PARTITIONS
    }

    private final SimulatedCluster cluster;
    private final List<SimulatedClient> clients;
    private final RandomGenerator random;
    private final Administrator administrator;
    private final Bias bias;

    ScheduleFaults(SimulatedCluster cluster, List<SimulatedClient> clients, RandomGenerator random) {
        this.cluster = cluster;
        this.clients = clients;
        this.random = random;
        this.administrator = new Administrator(cluster, random);
        this.bias = Bias.values()[random.nextInt(Bias.values().length)];
    }

    boolean favoursMembership() {
        return bias == Bias.MEMBERSHIP;
    }

    SimulatedServer randomServer() {
        return cluster.servers.get(random.nextInt(cluster.servers.size()));
    }

    void syncAny() {
        SimulatedServer s = randomServer();
        if (s.up && !s.paused) {
            s.sync();
            s.flush();
        }
    }

    void inject(int roll) {
        if (roll < 14) {
            injectFavoured();
        } else if (roll < 22) {
            crashOrRestart(randomServer());
        } else if (roll < 28) {
            partition();
        } else if (roll < 33) {
            cluster.network.healAll();
        } else if (roll < 40) {
            SimulatedServer s = randomServer();
            if (s.up && !s.paused) {
                s.snapshot(random.nextInt(3));
            }
        } else if (roll < 52) {
            transferSnapshot();
        } else if (roll < 62) {
            administrator.act();
        } else if (roll < 68) {
            isolateLeaderWithTail();
        } else {
            injectMinor(roll - 68);
        }
    }

    private void injectFavoured() {
        switch (bias) {
            case ANYTHING -> syncAny();
            case MEMBERSHIP -> administrator.act();
            case CRASHES -> {
                SimulatedServer s = randomServer();
                crashOrRestart(s);
                if (!s.up && random.nextBoolean()) {
                    s.start();
                }
            }
            case PARTITIONS -> {
                if (random.nextInt(3) == 0) {
                    cluster.network.healAll();
                } else {
                    partition();
                }
            }
        }
    }

    private void injectMinor(int roll) {
        SimulatedServer s = randomServer();
        if (roll < 3) {
            if (s.leads()) {
                s.consensus.transferLeadership(null, s.now());
                s.dirty = true;
            }
        } else if (roll < 6) {
            UUID leader = s.up ? s.consensus.leader() : null;
            if (leader != null) {
                s.consensus.peerUnreachable(leader, s.now());
            }
        } else if (roll < 9) {
            s.paused = !s.paused;
        } else {
            s.storage.full = !s.storage.full && random.nextBoolean();
        }
    }

    private void crashOrRestart(SimulatedServer s) {
        if (!s.up) {
            s.start();
        } else if (random.nextInt(3) > 0) {
            s.crash();
            breakLinks(s);
        }
    }

    private void breakLinks(SimulatedServer s) {
        cluster.network.dropAllTo(s.slot);
        for (SimulatedServer o : cluster.servers) {
            if (o.up && !o.paused && o != s && random.nextBoolean()) {
                o.consensus.peerUnreachable(s.incarnation, o.now());
            }
        }
    }

    private void partition() {
        SimulatedServer a = randomServer();
        SimulatedServer b = randomServer();
        if (random.nextInt(3) == 0 && a != b) {
            cluster.network.cut(a.slot, b.slot);
            cluster.log(() -> "one-way partition " + a.name() + " -> " + b.name());
        } else {
            cluster.partition(random.nextBoolean() ? new SimulatedServer[] {a} : new SimulatedServer[] {a, b});
            cluster.log(() -> "partition " + a.name() + " " + b.name());
        }
    }

    private void transferSnapshot() {
        if (!cluster.network.snapshotsInFlight.isEmpty()) {
            SimulatedNetwork.InFlightSnapshot s =
                    cluster.network.snapshotsInFlight.get(random.nextInt(cluster.network.snapshotsInFlight.size()));
            cluster.network.completeTransfer(s, random.nextInt(8) == 0);
        } else if (!cluster.network.delivered.isEmpty() && random.nextInt(3) == 0) {
            cluster.network.completeTransfer(
                    cluster.network.delivered.get(random.nextInt(cluster.network.delivered.size())), false);
        } else {
            compactLeaderLog();
        }
    }

    /** Compacts the leader's log, so that a lagging follower needs a snapshot. */
    private void compactLeaderLog() {
        for (SimulatedServer s : cluster.servers) {
            if (s.leads()) {
                s.snapshot(0);
            }
        }
    }

    /** Provokes a leader change with an uncommitted tail. */
    private void isolateLeaderWithTail() {
        for (SimulatedServer s : cluster.servers) {
            if (s.leads() && !s.paused && !s.storage.full) {
                for (SimulatedClient c : clients) {
                    if (!c.busy()) {
                        c.begin(random.nextBoolean() ? SimulatedQueue.SEND : SimulatedQueue.TAKE);
                        c.submit(s);
                    }
                }
                s.flush();
                if (random.nextBoolean()) {
                    s.sync();
                }
                if (random.nextBoolean()) {
                    cluster.isolate(s);
                } else {
                    s.crash();
                    breakLinks(s);
                }
                return;
            }
        }
    }
}
