package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException.Reason;
import io.raftqueue.internal.engine.consensus.FollowerProgress.State;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/** Checks whether a leader may start a configuration change (thesis 4.1 and 4.2.1; raft-dev, July 2015). */
record ConfigurationChange(Server server, Leadership leadership, Configuration current, Configuration next) {
    static void check(Server server, Configuration next, boolean force) {
        Leadership leadership = server.leadership;
        Configuration current = server.configurations.newest();
        if (leadership == null || current == null) {
            throw new ConfigurationRejectedException(
                    Reason.NOT_LEADER, "not leader (leader: " + server.leader + "): ask the leader");
        }
        ConfigurationChange change = new ConfigurationChange(server, leadership, current, next);
        change.checkValid();
        change.checkLeaderReady();
        change.checkSingleChange();
        if (!force) {
            change.checkNewVoters();
            change.checkMajority();
        }
    }

    private void checkLeaderReady() {
        if (!leadership.serving()) {
            throw new ConfigurationRejectedException(
                    Reason.NOT_YET_SERVING,
                    "term " + leadership.term + " has committed nothing yet (commit index " + server.commitIndex
                            + "): try again soon");
        }
        long index = server.configurations.newestIndex();
        if (index > server.commitIndex) {
            throw new ConfigurationRejectedException(
                    Reason.CHANGE_RUNNING,
                    "the change at index " + index + " is not committed yet (commit index " + server.commitIndex
                            + "): try again soon");
        }
    }

    private void checkValid() {
        if (!server.storage.hasSpaceFor(InternalEntryCodec.encode(next).length)) {
            throw new ConfigurationRejectedException(
                    Reason.DISK_FULL, "the leader's disk is full: free some space first");
        }
        Set<UUID> incarnations = new LinkedHashSet<>();
        Set<String> votingIds = new LinkedHashSet<>();
        for (Member m : next.members()) {
            if (!incarnations.add(m.incarnation())) {
                throw invalid("incarnation " + m.incarnation() + " is listed twice");
            }
            if (m.voter() && !votingIds.add(m.id())) {
                throw invalid("two voters are named " + m.id() + ": remove the old one first");
            }
        }
        if (votingIds.isEmpty()) {
            throw invalid("no voter is left");
        }
        if (!next.clusterId().equals(current.clusterId())) {
            throw invalid("it belongs to cluster " + next.clusterId() + ", but this cluster is " + current.clusterId());
        }
    }

    private static ConfigurationRejectedException invalid(String reason) {
        return new ConfigurationRejectedException(Reason.INVALID, "invalid configuration: " + reason);
    }

    private void checkSingleChange() {
        int changed = 0;
        for (Member m : next.members()) {
            changed += m.voter() && !current.isVoter(m.incarnation()) ? 1 : 0;
        }
        for (Member m : current.members()) {
            changed += m.voter() && !next.isVoter(m.incarnation()) ? 1 : 0;
        }
        if (changed > 1) {
            throw new ConfigurationRejectedException(
                    Reason.NOT_SINGLE_STEP,
                    changed + " voters would change at once, but only a single change keeps quorums overlapping: "
                            + "change one at a time");
        }
    }

    private void checkNewVoters() {
        for (Member m : next.members()) {
            if (m.voter() && !current.isVoter(m.incarnation())) {
                FollowerProgress f = leadership.follower(m.incarnation());
                long lag = f == null ? server.storage.lastIndex() : server.storage.lastIndex() - f.match;
                boolean unresponsive =
                        f == null || !f.hasResponded || server.now - f.lastContactAt > livenessTimeoutNanos();
                boolean needsSnapshot = f != null && f.state == State.SNAPSHOT;
                if (unresponsive || needsSnapshot || lag > server.options.promotionLag()) {
                    throw new ConfigurationRejectedException(
                            Reason.NOT_CAUGHT_UP,
                            m.id() + " lacks " + lag + " entries" + (unresponsive ? " and is not responding" : "")
                                    + ": let it catch up as a learner first");
                }
            }
        }
    }

    private void checkMajority() {
        int live = leadership.activeVoters(livenessTimeoutNanos(), next, true);
        if (live < next.majority()) {
            throw new ConfigurationRejectedException(
                    Reason.WOULD_LOSE_MAJORITY,
                    "of the " + next.voters().size() + " voters it would have, only " + live + " are up, and "
                            + next.majority() + " are needed: bring members back first");
        }
    }

    private long livenessTimeoutNanos() {
        return server.options.electionTimeoutMin().toNanos();
    }
}
