package io.raftqueue.internal.replica.status;

import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.membership.ClusterIdentity;
import io.raftqueue.internal.text.TimeText;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this member is ready, and so whether a rolling restart may proceed. Local knowledge is not enough: a
 * member that receives heartbeats may be unable to send, and one that has applied all it knows may be far behind. So it
 * probes with a linearizable read once a second. Success shows that it reached the leader and has applied what was
 * committed then.
 */
final class Readiness {
    /** How long the leader or the disk may be silent before this node counts as not ready. */
    static final long PATIENCE_MILLIS = 3_000;

    private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final StatusSource source;
    private @Nullable CompletableFuture<Void> question;
    private long askedAt;
    private volatile boolean answered;
    private volatile long answeredAt;

    Readiness(StatusSource source) {
        this.source = source;
    }

    /** Called on the Raft thread. A leader needs no probe, because it knows whether a majority follows it. */
    void tick(long now) {
        boolean open = question != null && !question.isDone();
        if (!source.followsLeader() || open || (question != null && now - askedAt < ASK_NANOS)) {
            return;
        }
        CompletableFuture<Void> next = new CompletableFuture<>();
        question = next;
        askedAt = now;
        var unused = next.thenRun(() -> {
            answeredAt = source.nanoTime();
            answered = true;
        });
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS);
        source.probeLeader(next, deadline, now);
    }

    private boolean answeredLately(long now) {
        return answered && now - answeredAt <= TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS);
    }

    /** Whether the node is stalled on its disk or starved of CPU. */
    static boolean standsStill(NodeStatus status) {
        return Stream.of(NodeFigure.STATUS_AGE_MILLIS, NodeFigure.FSYNC_RUNNING_MILLIS)
                .anyMatch(figure -> status.figures().getOrDefault(figure.key(), 0.0) > PATIENCE_MILLIS);
    }

    /** Returns why the node is not ready, or null if it is. */
    @Nullable
    String obstacle(Facts f, long now) {
        long fsyncMillis = source.fsyncLatency().runningMillis(now);
        if (fsyncMillis > PATIENCE_MILLIS) {
            return "the disk is not responding: an fsync has taken " + TimeText.about(fsyncMillis) + " so far";
        }
        long stallMillis = source.ongoingStallMillis(now);
        if (stallMillis > 0) {
            return "stalled for " + TimeText.about(stallMillis)
                    + ": the disk is not responding, or the machine is overloaded";
        }
        String outside = outside(f);
        if (outside != null) {
            return outside;
        }
        if (f.leader() == null) {
            return "no leader in term " + f.term() + silentVoters(f) + (f.refusal() == null ? "" : "; " + f.refusal());
        }
        if (source.isMoving()) {
            return "the cluster has not recorded the new address of this node yet, "
                    + source.self().raftAddress() + ": the leader must reach it there";
        }
        if (f.role() == Role.LEADER) {
            return leaderObstacle(f);
        }
        if (f.leaderSilentMillis() > PATIENCE_MILLIS) {
            return "no contact with the leader for " + TimeText.about(f.leaderSilentMillis());
        }
        if (f.full()) {
            return "the disk is full: free some space on it, the log cannot append after entry " + f.appliedIndex();
        }
        if (answeredLately(now)) {
            return null;
        }
        if (f.refusal() != null) {
            return f.refusal();
        }
        return f.appliedIndex() < f.knownCommitIndex()
                ? "catching up: applied " + f.appliedIndex() + " of " + f.knownCommitIndex()
                : "the leader sends heartbeats, but does not respond to this node's requests: it is "
                        + "unreachable at its address";
    }

    /**
     * Lists the unresponsive voters. One that accepts connections may be healthy while this node is cut off, and then
     * needs no restart.
     */
    private String silentVoters(Facts f) {
        String silent = f.members().stream()
                .filter(member -> member.voter() && !member.reachable())
                .map(member -> member.id() + " at " + member.raftAddress() + " (" + way(member.raftAddress()) + ")")
                .collect(Collectors.joining(", "));
        return silent.isEmpty()
                ? ""
                : ": no response from " + silent
                        + "; start those that are not running, and if all have moved, give each node the "
                        + "new -members";
    }

    private String way(String raftAddress) {
        String trouble = source.connectionProblem(raftAddress);
        return trouble != null
                ? trouble
                : "it is reachable, but may be unable to reach this node at "
                        + source.self().raftAddress();
    }

    private static @Nullable String leaderObstacle(Facts f) {
        if (!f.serving()) {
            return "leader, but no majority has confirmed it yet";
        }
        if (f.awaitsOlderCluster()) {
            return "leader of a new cluster, which stores nothing in its first second: this node may belong to "
                    + "an older one";
        }
        return f.stuckMillis() > PATIENCE_MILLIS
                ? "leader, but nothing was committed for " + TimeText.about(f.stuckMillis())
                        + ": the disks of too many members are not responding"
                : null;
    }

    /** Returns why this node is not a voter of a cluster, or null if it is. */
    private @Nullable String outside(Facts f) {
        UUID self = source.self().incarnation();
        if (f.configuration() == null) {
            return f.refusal() != null ? f.refusal() : "in no cluster yet: waiting to be added";
        }
        String cluster = ClusterIdentity.brief(f.configuration().clusterId());
        if (f.removed()) {
            return "removed from cluster " + cluster;
        }
        if (f.leaving()) {
            return "being removed from cluster " + cluster + ", which is not known to be committed: do not stop it yet";
        }
        if (f.configuration().isVoter(self)) {
            return null;
        }
        boolean forgotten = f.leader() == null || f.leaderSilentMillis() > PATIENCE_MILLIS;
        return "catching up: " + (f.configuration().member(self) == null ? "not a member yet" : "a learner")
                + ", applied "
                + f.appliedIndex()
                + (f.refusal() != null
                        ? "; " + f.refusal()
                        : forgotten ? "; no leader is replicating to it: join it again if this persists" : "");
    }
}
