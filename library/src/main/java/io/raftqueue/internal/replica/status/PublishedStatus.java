package io.raftqueue.internal.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.membership.ClusterIdentity;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node, which any thread may read without waiting for the Raft thread. That thread updates it ten times
 * a second and on every change of role.
 */
public final class PublishedStatus {
    private static final long POST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final StatusSource source;
    private volatile Facts facts;
    private final Lifecycle lifecycle = new Lifecycle();

    private final AtomicLong leaderChanges = new AtomicLong();
    private final Readiness readiness;
    private final NodeMetrics numbers;
    private final StateHashes hashes;
    private volatile boolean posted;
    private volatile long postedAt;

    public PublishedStatus(StatusSource source) {
        this.source = source;
        this.readiness = new Readiness(source);
        this.numbers = new NodeMetrics(source);
        this.hashes = new StateHashes(source);
        this.facts = source.facts(source.nanoTime());
    }

    /** Publishes a new view if it has changed or is due, and returns whether it did. Called on the Raft thread. */
    public boolean post(long now, boolean news) {
        readiness.tick(now);
        if (!news && now - postedAt < POST_NANOS) {
            return false;
        }
        postedAt = now;
        posted = true;
        hashes.tick(now);
        facts = source.facts(now);
        return true;
    }

    /** Returns the view that the Raft thread last published. */
    public Facts facts() {
        return facts;
    }

    /** Whether the node is closing or has failed. */
    public Lifecycle lifecycle() {
        return lifecycle;
    }

    public void countLeaderChange() {
        leaderChanges.incrementAndGet();
    }

    /** Returns the age of the view. It grows while the Raft thread is blocked, usually on the disk. */
    private long ageMillis(long now) {
        return posted ? Math.max(0, TimeUnit.NANOSECONDS.toMillis(now - postedAt)) : 0;
    }

    /** The message of an exception about a file is often only the name of that file. */
    private static String reason(Throwable cause) {
        String message = cause.getMessage();
        return message == null || cause instanceof FileSystemException ? cause.toString() : message;
    }

    private List<String> notReady(Facts f, @Nullable Throwable cause, long now) {
        if (cause != null) {
            return List.of("failed: " + reason(cause));
        }
        String obstacle = lifecycle.isClosing() ? "closed" : readiness.obstacle(f, now);
        return obstacle == null ? List.of() : List.of(obstacle);
    }

    /** Whether the known leader may be outdated: the Raft thread is stalled, or this node leads and commits nothing. */
    private boolean outdated(Facts f, long now) {
        return !lifecycle.isClosing()
                && (source.ongoingStallMillis(now) > 0 || f.stuckMillis() > Readiness.PATIENCE_MILLIS);
    }

    private static @Nullable Member leader(Facts f, boolean outdated) {
        return outdated || f.leader() == null || f.configuration() == null
                ? null
                : f.configuration().member(f.leader());
    }

    public boolean hasLeader() {
        Facts f = facts;
        return leader(f, outdated(f, source.nanoTime())) != null;
    }

    /** Describes this node for timeout messages: its status, and why it is not in its cluster, if so. */
    public String situation() {
        Facts f = facts;
        String outside = f.removed() ? "removed from its cluster: try another node" : f.refusal();
        return status() + (outside == null ? "" : "; " + outside);
    }

    public NodeStatus status() {
        Facts f = facts;
        long now = source.nanoTime();
        boolean outdated = outdated(f, now);
        Member leader = leader(f, outdated);
        Throwable cause = lifecycle.failure();
        Role role = cause != null || lifecycle.isClosing()
                ? Role.SHUTDOWN
                : outdated && f.role() == Role.LEADER ? Role.CANDIDATE : f.role();
        return new NodeStatus(
                source.self().name(),
                f.clusterId() == null ? null : ClusterIdentity.brief(f.clusterId()),
                role,
                leader == null ? null : leader.id(),
                leader == null ? null : leader.raftAddress(),
                leader == null ? null : leader.httpAddress(),
                f.term(),
                f.commitIndex(),
                f.appliedIndex(),
                f.lastIndex(),
                f.members(),
                notReady(f, cause, now),
                numbers.stats(f, role, leader, hashes.newest()),
                numbers.figures(f, ageMillis(now), leaderChanges.get(), now),
                Map.of(
                        "commit",
                        source.commitLatency().sinceStart(),
                        "fsync",
                        source.fsyncLatency().sinceStart()),
                cause == null ? null : reason(cause),
                cause != null,
                f.removed());
    }
}
