package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.engine.membership.JoinProblem;
import io.raftqueue.internal.engine.membership.MembersList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this member is ready, and so whether a rolling restart may proceed. Local knowledge is not enough: a
 * member that receives heartbeats may be unable to send, and one that has applied all it knows may be far behind. So it
 * probes with a linearizable read once a second. Success shows that it reached the leader and has applied what was
 * committed then.
 */
final class Readiness {
    /** How long the leader or the disk may be silent before this node counts as not ready. */
    static final long TIMEOUT_MILLIS = 3_000;

    private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final StatusSource source;
    private @Nullable CompletableFuture<Void> probe;
    private long probedAt;
    private volatile boolean probeSucceeded;
    private volatile long probeSucceededAt;

    /** Why a node is not ready, for programs and for people. */
    record NotReady(ErrorCode code, String text) {
        NotReady(JoinProblem problem) {
            this(problem.code(), problem.text());
        }
    }

    Readiness(StatusSource source) {
        this.source = source;
    }

    /** Called on the Raft thread. A leader needs no probe, because it knows whether a majority follows it. */
    void tick(long now) {
        boolean open = probe != null && !probe.isDone();
        if (!source.followsLeader() || open || (probe != null && now - probedAt < PROBE_INTERVAL_NANOS)) {
            return;
        }
        CompletableFuture<Void> next = new CompletableFuture<>();
        probe = next;
        probedAt = now;
        var unused = next.thenRun(() -> {
            probeSucceededAt = source.nanoTime();
            probeSucceeded = true;
        });
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        source.probeLeader(next, deadline, now);
    }

    private boolean probeSucceededRecently(long now) {
        return probeSucceeded && now - probeSucceededAt <= TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
    }

    /** Returns why the node is not ready, or null if it is. */
    @Nullable
    NotReady notReadyReason(ReplicaView f, long now) {
        long fsyncMillis = source.fsyncLatency().runningMillis(now);
        if (fsyncMillis > TIMEOUT_MILLIS) {
            return new NotReady(
                    ErrorCode.STALLED,
                    "the disk is not responding: an fsync has taken " + TimeText.rounded(fsyncMillis) + " so far");
        }
        long stallMillis = source.ongoingStallMillis(now);
        if (stallMillis > 0) {
            return new NotReady(
                    ErrorCode.STALLED,
                    "stalled for " + TimeText.rounded(stallMillis)
                            + ": the disk is not responding, or the machine is overloaded");
        }
        String shortage = source.transferShortage();
        if (shortage != null && f.leadership().leader() != null) {
            return new NotReady(ErrorCode.STORAGE_FULL, shortage);
        }
        NotReady reason = nonVoterReason(f);
        if (reason != null) {
            return reason;
        }
        if (f.leadership().leader() == null) {
            return new NotReady(
                    ErrorCode.NO_LEADER,
                    "no leader in term " + f.leadership().term() + silentVoters(f)
                            + (f.cluster().joinProblem() == null
                                    ? ""
                                    : "; " + f.cluster().joinProblem()));
        }
        if (source.damage().status().discardedBefore() > 0) {
            return new NotReady(
                    ErrorCode.CATCHING_UP,
                    "catching up: this node has deleted its messages to make room for a snapshot, and receives them again");
        }
        if (source.isMoving()) {
            return new NotReady(
                    ErrorCode.CATCHING_UP,
                    "the cluster has not recorded the new address of this node yet, "
                            + source.self().raftAddress() + ": the leader must reach it there");
        }
        if (f.leadership().role() == Role.LEADER) {
            return leaderNotReadyReason(f);
        }
        if (f.leadership().leaderSilentMillis() > TIMEOUT_MILLIS) {
            return new NotReady(
                    ErrorCode.NO_LEADER,
                    "no contact with the leader for "
                            + TimeText.rounded(f.leadership().leaderSilentMillis()));
        }
        if (f.disks().full()) {
            return new NotReady(
                    ErrorCode.STORAGE_FULL,
                    "the disk is full: free some space on it, the log cannot append after entry "
                            + f.log().appliedIndex());
        }
        if (probeSucceededRecently(now)) {
            return null;
        }
        if (f.cluster().joinProblem() != null) {
            return new NotReady(f.cluster().joinProblem());
        }
        return f.log().appliedIndex() < f.log().knownCommitIndex()
                ? new NotReady(
                        ErrorCode.CATCHING_UP,
                        "catching up: applied " + f.log().appliedIndex() + " of "
                                + f.log().knownCommitIndex())
                : new NotReady(
                        ErrorCode.NO_LEADER,
                        "the leader sends heartbeats, but does not respond to this node's requests: it is "
                                + "unreachable at its address, or cannot commit");
    }

    /**
     * Lists the unresponsive voters. One that accepts connections may be healthy while this node is cut off, and then
     * needs no restart.
     */
    private String silentVoters(ReplicaView f) {
        List<MemberStatus> voters = f.cluster().members().stream()
                .filter(member -> member.voter() && !member.reachable())
                .toList();
        String unlisted = source.self().voters() > 0
                ? null
                : new MembersList(source.self().begin())
                        .describeUnlisted(voters.stream().map(MemberStatus::id).toList());
        String silent = voters.stream()
                .map(member -> member.id() + " at " + member.raftAddress() + " ("
                        + describeConnection(member.raftAddress()) + ")")
                .collect(Collectors.joining(", "));
        return silent.isEmpty()
                ? ""
                : ": no response from " + silent
                        + "; start those that are not running, and if all have moved, give each node the new "
                        + NodeOption.MEMBERS + (unlisted == null ? "" : "; " + unlisted)
                        + source.self().loopbackAdvice();
    }

    private String describeConnection(String raftAddress) {
        String problem = source.connectionProblem(raftAddress);
        return problem != null
                ? problem
                : "it is reachable, but may be unable to reach this node at "
                        + source.self().raftAddress();
    }

    private static @Nullable NotReady leaderNotReadyReason(ReplicaView f) {
        if (!f.leadership().serving()) {
            return new NotReady(ErrorCode.NO_LEADER, "leader, but no majority has confirmed it yet");
        }
        if (f.cluster().awaitsOlderCluster()) {
            return new NotReady(
                    ErrorCode.NO_LEADER,
                    "leader of a new cluster, which stores nothing in its first second: this node may belong to "
                            + "an older one");
        }
        return f.leadership().stuckMillis() > TIMEOUT_MILLIS
                ? new NotReady(
                        ErrorCode.NO_LEADER,
                        "leader, but nothing was committed for "
                                + TimeText.rounded(f.leadership().stuckMillis())
                                + ": too many members store nothing, because their disks hang or they await a repair")
                : null;
    }

    /** Returns why this node is neither a voter nor a standby of a cluster, or null if it is one. */
    private @Nullable NotReady nonVoterReason(ReplicaView f) {
        UUID self = source.self().incarnation();
        if (f.cluster().configuration() == null) {
            return f.cluster().joinProblem() != null
                    ? new NotReady(f.cluster().joinProblem())
                    : new NotReady(ErrorCode.NO_CLUSTER, "in no cluster yet: waiting to be added");
        }
        String cluster = ClusterId.shortId(f.cluster().configuration().clusterId());
        if (f.cluster().removed()) {
            return new NotReady(ErrorCode.REMOVED, "removed from cluster " + cluster);
        }
        if (f.cluster().leaving() && f.cluster().voters().target() > 0) {
            return f.cluster().joinProblem() != null
                    ? new NotReady(f.cluster().joinProblem())
                    : new NotReady(
                            ErrorCode.CATCHING_UP, "joining cluster " + cluster + " again, which has removed it");
        }
        if (f.cluster().leaving()) {
            return new NotReady(
                    ErrorCode.REMOVED,
                    "being removed from cluster " + cluster
                            + ", which is not known to be committed: do not stop it yet");
        }
        if (f.cluster().configuration().isVoter(self) || f.cluster().mayStandBy()) {
            return null;
        }
        boolean noLeaderContact =
                f.leadership().leader() == null || f.leadership().leaderSilentMillis() > TIMEOUT_MILLIS;
        return new NotReady(
                ErrorCode.CATCHING_UP,
                "catching up: " + (f.cluster().configuration().member(self) == null ? "not a member yet" : "a learner")
                        + ", applied "
                        + f.log().appliedIndex()
                        + (f.cluster().joinProblem() != null
                                ? "; " + f.cluster().joinProblem()
                                : noLeaderContact
                                        ? "; no leader is replicating to it: join it again if this persists"
                                        : ""));
    }
}
