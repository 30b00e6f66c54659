package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.ErrorCode;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.replica.status.Readiness.NotReady;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node, which any thread may read without waiting for the Raft thread. That thread updates it ten times
 * a second, less often while it is idle, and on every change of role.
 */
public final class PublishedStatus {
    private static final long PUBLISH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final StatusSource source;
    private volatile ReplicaView view;
    private final Lifecycle lifecycle = new Lifecycle();

    private final AtomicLong leaderChanges = new AtomicLong();
    private final Readiness readiness;
    private final NodeMetrics metrics;
    private final StateHashes hashes;
    private volatile boolean published;
    private long publishedAt;
    private volatile long confirmedAt;

    public PublishedStatus(StatusSource source) {
        this.source = source;
        this.readiness = new Readiness(source);
        this.metrics = new NodeMetrics(source);
        this.hashes = new StateHashes(source);
        this.view = source.view(source.nanoTime());
    }

    /** Publishes a new view if it has changed or is due. Called on the Raft thread. */
    public void publish(long now, boolean changed) {
        readiness.tick(now);
        if (!changed && now - publishedAt < PUBLISH_INTERVAL_NANOS) {
            return;
        }
        publishedAt = now;
        confirmedAt = now;
        published = true;
        hashes.tick(now);
        view = source.view(now);
    }

    /** Records that the view is still current. Called on the Raft thread. */
    public void confirm(long now) {
        confirmedAt = now;
    }

    /** Whether this is the latest view, and the Raft thread has published or confirmed it within the last second. */
    @SuppressWarnings("ReferenceEquality") // each publication counts, so that the monitors' timers run
    public boolean isCurrent(@Nullable ReplicaView known, long now) {
        return view == known && ageMillis(now) < 1_000;
    }

    /** Returns the view that the Raft thread last published. */
    public ReplicaView view() {
        return view;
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
        return published ? Math.max(0, TimeUnit.NANOSECONDS.toMillis(now - confirmedAt)) : 0;
    }

    /** The message of an exception about a file is often only the name of that file. */
    private static String reason(Throwable cause) {
        String message = cause.getMessage();
        return message == null || cause instanceof FileSystemException ? cause.toString() : message;
    }

    private @Nullable NotReady notReady(ReplicaView f, @Nullable Throwable cause, long now) {
        if (cause != null) {
            return new NotReady(ErrorCode.NODE_FAILED, "failed: " + reason(cause));
        }
        return lifecycle.isClosing() ? new NotReady(ErrorCode.CLOSING, "closed") : readiness.notReadyReason(f, now);
    }

    /** Whether the known leader may be outdated: the Raft thread is stalled, or this node leads and commits nothing. */
    private boolean outdated(ReplicaView f, long now) {
        return !lifecycle.isClosing()
                && (source.ongoingStallMillis(now) > 0 || f.leadership().stuckMillis() > Readiness.TIMEOUT_MILLIS);
    }

    private static @Nullable Member leader(ReplicaView f, boolean outdated) {
        return outdated || f.leadership().leader() == null || f.cluster().configuration() == null
                ? null
                : f.cluster().configuration().member(f.leadership().leader());
    }

    public boolean hasLeader() {
        ReplicaView f = view;
        return leader(f, outdated(f, source.nanoTime())) != null;
    }

    /** Describes this node for timeout messages: its status, and why it is not in its cluster, if so. */
    public String describeNode() {
        ReplicaView f = view;
        Object membershipProblem = f.cluster().removed()
                ? "removed from its cluster: try another node"
                : f.cluster().joinProblem();
        return status() + (membershipProblem == null ? "" : "; " + membershipProblem);
    }

    public NodeStatus status() {
        ReplicaView f = view;
        long now = source.nanoTime();
        boolean outdated = outdated(f, now);
        Member leader = leader(f, outdated);
        Throwable cause = lifecycle.failure();
        Role role = cause != null || lifecycle.isClosing()
                ? Role.SHUTDOWN
                : outdated && f.leadership().role() == Role.LEADER
                        ? Role.CANDIDATE
                        : f.leadership().role();
        NotReady notReady = notReady(f, cause, now);
        return new NodeStatus(
                source.self().name(),
                f.cluster().id() == null ? null : ClusterId.shortId(f.cluster().id()),
                role,
                leader == null ? null : leader.id(),
                leader == null ? null : leader.raftAddress(),
                leader == null ? null : leader.httpAddress(),
                f.leadership().term(),
                f.log().commitIndex(),
                f.log().appliedIndex(),
                f.log().lastIndex(),
                f.cluster().members(),
                notReady == null ? List.of() : List.of(notReady.text()),
                metrics.stats(f, role, leader, hashes.latest(), notReady == null ? null : notReady.code()),
                metrics.gauges(f, ageMillis(now), leaderChanges.get(), now),
                Map.of(
                        "commit",
                        source.commitLatency().sinceStart(),
                        "fsync",
                        source.fsyncLatency().sinceStart()),
                cause == null ? null : reason(cause),
                cause != null,
                f.cluster().removed());
    }
}
