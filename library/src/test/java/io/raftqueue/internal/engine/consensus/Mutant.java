package io.raftqueue.internal.engine.consensus;

import io.raftqueue.mutants.MutatedLibrary.Change;
import java.util.List;

/**
 * Each mutant removes one safeguard from the source, and must be caught by a directed scenario or by the simulation's
 * checks. {@code HardeningMutantsTest} removes the counterparts of the {@link BuiltInEngine}'s safeguards from the
 * protocols of jgroups-raft.
 */
public enum Mutant {
    COMPARES_ONLY_THE_FIRST_TERM(
            "C3",
            change(
                    "BuiltInEngine",
                    "storage.termAt(e.index()) == e.term()",
                    "(existing > 0 || storage.termAt(e.index()) == e.term())")),
    TRUSTS_UNVERIFIED_TAILS(
            "C2 C8",
            change(
                    "FollowerLog",
                    "Math.min(leaderCommit, verified)",
                    "Math.min(leaderCommit, server.storage.lastIndex())"),
            change("FollowerLog", "return Math.min(verified,", "return Math.min(server.storage.lastIndex(),")),
    COUNTS_ITSELF_BEFORE_DURABLE(
            "durable",
            change(
                    "BuiltInEngine",
                    "quorumIndex(server.storage.durableIndex())",
                    "quorumIndex(server.storage.lastIndex())")),
    ACKS_BEFORE_FSYNC(
            "durable", change("FollowerLog", "Math.min(verified, server.storage.durableIndex())", "verified")),
    COMMITS_OLD_TERMS_BY_COUNTING(
            "C4", change("BuiltInEngine", "&& server.storage.termAt(index) == leadership.term", "")),
    READS_BEFORE_THE_NO_OP("C4", change("LeaderReads", "!leadership.serving()", "false")),
    READS_WITHOUT_A_ROUND(
            "C1",
            change("LeaderReads", "round = leadership.broadcastHeartbeat();", ""),
            change("LeaderReads", "|| !leadership.quorumAcked(round)", "")),
    VOTES_WITHOUT_COMPARING_LOGS("E1", change("Election", "lastTerm > localTerm", "true")),
    VOTES_TWICE("E4", change("BuiltInEngine", "from.equals(server.storage.votedFor())", "true")),
    COUNTS_VOTES_OF_OTHER_TERMS(
            "E3", change("BuiltInEngine", "r.granted() && r.term() == server.term()", "r.granted()")),
    USES_THE_COMMITTED_CONFIGURATION(
            "E5",
            change("Server", "return configurations.newest();", "return configurations.atOrOldest(commitIndex);"),
            change(
                    "Configurations",
                    "Configuration at(long index) {",
                    "Configuration atOrOldest(long index) { return byIndex.isEmpty() ? null"
                            + " : at(Math.max(index, byIndex.firstKey())); } Configuration at(long index) {")),
    CHANGES_CONFIGURATION_AT_ANY_TIME(
            "E5",
            change("ConfigurationChange", "change.checkLeaderReady();", ""),
            change("ConfigurationChange", "change.checkSingleChange();", "")),
    STOPS_CAMPAIGNING_WHEN_REMOVED("4.2.2", change("Server", "before.isVoter(self)", "false")),
    COUNTS_LEARNERS("E8", change("Server", "c.isVoter(incarnation)", "c.member(incarnation) != null")),
    IGNORES_SNAPSHOT_CONFIGURATION(
            "E10",
            change("Server", "configurations.clear();", "if (configurations.newest() == null) {"),
            change("Server", "commitIndex = s.index();", "} commitIndex = s.index();")),
    INSTALLS_STALE_SNAPSHOTS("snapshot", change("Inbox", "return index > server.commitIndex;", "return true;")),
    ACCEPTS_MESSAGES_FOR_PREVIOUS_INCARNATION("E13", change("Inbox", "!e.to().equals(server.self)", "false")),
    NEVER_RESPONDS_TO_STALE_LEADERS(
            "E7", change("Inbox", "server.send(from, new AppendResponse(server.term(), 0, 0));", "")),
    NEVER_RESENDS("C7", change("Replication", "resendIfLost(f);", "")),
    LEADS_WITHOUT_QUORUM(
            "step-down",
            change("Leadership", "boolean hasLostQuorum() {", "boolean hasLostQuorum() { if (true) return false;")),
    DISRUPTS_LIVE_LEADERS(
            "E6",
            change("Election", "&& !sticky", ""),
            change("Election", "!transfer && server.hasLiveLeader()", "false")),
    ACCEPTS_OTHER_CLUSTERS(
            "E12",
            change(
                    "Inbox",
                    "UUID senderCluster = e.clusterId();",
                    "UUID senderCluster = null; if (true) return true;")),
    SENDS_WITHOUT_BOUND(
            "C9",
            change("Replication", "&& f.windowOpen(server.options.windowEntries(), leadership.windowBytes(f))", "")),
    FORGETS_ITS_VOTE("E4", change("SimulatedCluster", "boolean forgetsVotes;", "boolean forgetsVotes = true;")),
    KNOWS_MEMBERS_BY_NAME_ONLY(
            "E13", change("SimulatedCluster", "boolean identityByName;", "boolean identityByName = true;")),
    SESSIONS_OFF("sessions", change("SimulatedCluster", "boolean sessions = true;", "boolean sessions;")),
    LAST_IN_FIRST_OUT(
            "the checker", change("SimulatedCluster", "boolean lastInFirstOut;", "boolean lastInFirstOut = true;"));

    public final String row;
    public final List<Change> changes;

    Mutant(String row, Change... changes) {
        this.row = row;
        this.changes = List.of(changes);
    }

    private static Change change(String file, String from, String to) {
        return new Change("engine/consensus/" + file, from, to);
    }

    /** Whether this mutates Raft, so that a whole node can run with it, rather than this package's harness. */
    public boolean isRule() {
        return !mutates(SimulatedCluster.class);
    }

    /** Returns an engine that runs the mutated code. */
    public SimulatedEngine engine() {
        return mutates(BuiltInEngine.class) ? SimulatedEngine.RELEASED : SimulatedEngine.DIRECT;
    }

    private boolean mutates(Class<?> type) {
        return changes.get(0).file().endsWith(type.getSimpleName());
    }
}
