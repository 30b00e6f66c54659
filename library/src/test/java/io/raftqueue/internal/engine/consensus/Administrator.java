package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Adds, promotes, removes and wipes servers, but never so that a correct Raft would lose its quorum permanently. */
final class Administrator {
    private static final int MAX_SERVERS = 6;
    private final SimulatedCluster cluster;
    private final RandomGenerator random;
    private boolean wipedOnce;
    private long wipedTerm;

    Administrator(SimulatedCluster cluster, RandomGenerator random) {
        this.cluster = cluster;
        this.random = random;
    }

    void act() {
        if (!wipedOnce && random.nextInt(8) == 0 && wipe()) {
            return;
        }
        List<SimulatedServer> leaders = cluster.servers.stream()
                .filter(s -> s.leads() && !s.paused && !s.storage.full)
                .toList();
        if (leaders.isEmpty()) {
            return;
        }
        SimulatedServer leader = leaders.get(random.nextInt(leaders.size()));
        Configuration next = nextConfiguration(leader);
        if (next != null) {
            try {
                long index = leader.consensus.changeConfiguration(next, random.nextInt(4) == 0, leader.now());
                leader.dirty = true;
                cluster.log(() -> leader.name() + " proposes configuration " + index);
            } catch (ConfigurationRejectedException e) {
                cluster.log(() -> leader.name() + " rejects a change: " + e.reason());
            }
        }
    }

    private Configuration nextConfiguration(SimulatedServer leader) {
        Configuration c = leader.consensus.configuration();
        List<Configuration> choices = new ArrayList<>();
        Member lost = null;
        for (Member m : c.members()) {
            if (cluster.slotOf(m.incarnation()) < 0) {
                lost = m;
            } else if (!m.voter()) {
                if (mayPromote(leader)) {
                    choices.add(c.with(m.asVoter()));
                    choices.add(c.with(m.asVoter()));
                }
                choices.add(c.without(m.incarnation()));
            }
        }
        if (lost != null) {
            choices.add(c.without(lost.incarnation()));
        } else if (c.voters().size() > 2) {
            for (Member m : c.voters()) {
                choices.add(c.without(m.incarnation()));
                choices.add(c.with(m.asLearner()));
            }
        }
        for (SimulatedServer s : cluster.servers) {
            if (s.up && c.member(s.incarnation) == null) {
                choices.add(c.with(s.member.asLearner()));
                choices.add(c.with(s.member.asLearner()));
            }
        }
        if (cluster.servers.size() < MAX_SERVERS && random.nextInt(3) == 0) {
            SimulatedServer joiner = cluster.addServer();
            return c.with(joiner.member.asLearner());
        }
        return choices.isEmpty() ? null : choices.get(random.nextInt(choices.size()));
    }

    /**
     * The wiped server may have led a later term, and given the learner a newer log. The promotion would then block all
     * elections, which is a limit in design-membership.md.
     */
    private boolean mayPromote(SimulatedServer leader) {
        return leader.consensus.term() >= wipedTerm;
    }

    /**
     * Wipes one data directory, but only if all servers have the same committed configuration and it tolerates the
     * loss.
     */
    private boolean wipe() {
        SimulatedServer victim = cluster.servers.get(random.nextInt(cluster.servers.size()));
        Configuration c = victim.up ? victim.consensus.configuration() : null;
        if (c == null || !c.isVoter(victim.incarnation) || c.voters().size() < 3) {
            return false;
        }
        for (SimulatedServer s : cluster.servers) {
            boolean member = c.member(s.incarnation) != null;
            if (!s.up
                    || (s.consensus.configuration() != null
                            && (!s.consensus.configuration().equals(c)
                                    || (member && !s.consensus.configurationCommitted())
                                    || s.storage.durableIndex() < s.consensus.configurationIndex()))) {
                return false;
            }
        }
        wipedOnce = true;
        wipedTerm = victim.consensus.term();
        cluster.network.dropAllTo(victim.slot);
        cluster.wipe(victim);
        return true;
    }
}
