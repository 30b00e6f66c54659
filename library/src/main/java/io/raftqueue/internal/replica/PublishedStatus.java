package io.raftqueue.internal.replica;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.FollowerStatus;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.membership.ClusterIdentity;
import io.raftqueue.internal.queue.Command;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node, which any thread may read without waiting for the raft thread. That thread updates it ten times
 * a second and on every change of role.
 */
final class PublishedStatus {
    private static final long POST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** What the raft thread published last. */
    record Facts(
            Role role,
            long term,
            @Nullable UUID leader,
            long commitIndex,
            long appliedIndex,
            long lastIndex,
            long lastTerm,
            @Nullable UUID clusterId,
            @Nullable Configuration configuration,
            long configurationIndex,
            boolean serving,
            boolean awaitsOlderCluster,
            long leaderSilentMillis,
            long knownCommitIndex,
            long stuckMillis,
            int pending,
            boolean storageFull,
            List<String> nearlyFull,
            boolean full,
            @Nullable String refusal,
            boolean leaving,
            boolean removed,
            List<MemberStatus> members,
            int transfers,
            long transferBytes) {}

    private final ReplicaCore core;
    private volatile Facts facts;
    /** Whether the node is closing or has failed. */
    final Lifecycle lifecycle = new Lifecycle();

    final AtomicLong leaderChanges = new AtomicLong();
    private final Readiness readiness;
    private final NodeMetrics numbers;
    private final StateHashes hashes;
    private final Admission admission;
    private volatile boolean posted;
    private volatile long postedAt;
    private long committed;
    private long committedAt;

    PublishedStatus(ReplicaCore core) {
        this.core = core;
        this.readiness = new Readiness(core);
        this.numbers = new NodeMetrics(core);
        this.hashes = new StateHashes(core);
        this.admission = new Admission(core);
        this.facts = facts(core.now());
    }

    /** On the raft thread. */
    void post(long now, boolean news) {
        readiness.tick(now);
        if (!news && now - postedAt < POST_NANOS) {
            return;
        }
        postedAt = now;
        posted = true;
        hashes.tick(now);
        admission.tick();
        facts = facts(now);
    }

    private Facts facts(long now) {
        Consensus consensus = core.consensus;
        SegmentedLog log = core.log;
        return new Facts(
                ReplicaCore.role(consensus.role()),
                consensus.term(),
                consensus.leader(),
                core.consensus.commitIndex(),
                core.state().appliedIndex(),
                log.lastIndex(),
                log.termAt(log.lastIndex()),
                core.membership.cluster().id(),
                consensus.configuration(),
                consensus.configurationIndex(),
                core.ready(),
                core.membership.cluster().awaitsOlderCluster(),
                consensus.leaderSilentMillis(now),
                consensus.knownCommitIndex(),
                stuckMillis(now),
                core.session.pending(),
                core.membership.health().storageFull(consensus.configuration(), consensus.leader(), now),
                core.membership.health().nearlyFull(consensus.configuration(), now),
                consensus.full(),
                core.membership.obstacle(),
                core.membership.cluster().leaving(),
                core.membership.cluster().removed(),
                members(now),
                core.transfers.sending(),
                core.transfers.sentBytes());
    }

    /** How long a leader has had entries to commit and committed none. */
    private long stuckMillis(long now) {
        long index = core.consensus.commitIndex();
        boolean idle = core.consensus.role() != RaftRole.LEADER || index >= core.log.lastIndex();
        if (idle || index != committed) {
            committed = index;
            committedAt = now;
        }
        return TimeUnit.NANOSECONDS.toMillis(now - committedAt);
    }

    private List<MemberStatus> members(long now) {
        Configuration configuration = core.consensus.configuration();
        if (configuration == null) {
            return List.of();
        }
        UUID self = core.world.self().incarnation();
        UUID leader = core.consensus.leader();
        Map<UUID, FollowerStatus> followers = core.consensus.followers(now).stream()
                .collect(Collectors.toMap(f -> f.member().incarnation(), f -> f));
        List<MemberStatus> members = new ArrayList<>();
        for (Member m : configuration.members()) {
            boolean isSelf = m.incarnation().equals(self);
            FollowerStatus follower = followers.get(m.incarnation());
            long silence = isSelf ? 0 : core.membership.health().silence(m.incarnation(), now);
            Role role = m.incarnation().equals(leader) ? Role.LEADER : m.voter() ? Role.FOLLOWER : Role.LEARNER;
            members.add(new MemberStatus(
                    m.id(),
                    m.raftAddress(),
                    m.httpAddress(),
                    isSelf ? ReplicaCore.role(core.consensus.role()) : role,
                    m.voter(),
                    isSelf,
                    core.membership.reach().reaches(m, now),
                    follower == null ? -1 : follower.lag(),
                    silence < 0 ? null : Duration.ofNanos(silence)));
        }
        return List.copyOf(members);
    }

    /** See {@link Admission#refusal}. */
    @Nullable
    RaftQueueException refusal(@Nullable Command command, long growth) {
        return admission.refusal(command, growth, facts, this);
    }

    /** Why sends are refused while other requests go on; empty when they are not. */
    String sendsRefused(Facts f) {
        String where = f.nearlyFull().isEmpty() ? core.world.self().name() : String.join(", ", f.nearlyFull());
        return f.storageFull() ? "nearly full disks: " + where : "";
    }

    /** How old the facts are. They get old when the raft thread is blocked, usually by the disk. */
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

    /** Whether the known leader may be outdated: the raft thread is stalled, or this node leads and commits nothing. */
    private boolean outdated(Facts f, long now) {
        return !lifecycle.isClosing()
                && (core.stalls.ongoingStallMillis(now) > 0 || f.stuckMillis() > Readiness.PATIENCE_MILLIS);
    }

    private static @Nullable Member leader(Facts f, boolean outdated) {
        return outdated || f.leader() == null || f.configuration() == null
                ? null
                : f.configuration().member(f.leader());
    }

    boolean hasLeader() {
        Facts f = facts;
        return leader(f, outdated(f, core.world.nanoTime().getAsLong())) != null;
    }

    /** For callers who waited in vain: the status, and what keeps this node out of its cluster. */
    String situation() {
        Facts f = facts;
        String outside = f.removed() ? "removed from its cluster: ask another node" : f.refusal();
        return status() + (outside == null ? "" : "; " + outside);
    }

    NodeStatus status() {
        Facts f = facts;
        long now = core.world.nanoTime().getAsLong();
        boolean outdated = outdated(f, now);
        Member leader = leader(f, outdated);
        Throwable cause = lifecycle.failure();
        Role role = cause != null || lifecycle.isClosing()
                ? Role.SHUTDOWN
                : outdated && f.role() == Role.LEADER ? Role.CANDIDATE : f.role();
        return new NodeStatus(
                core.world.self().name(),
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
                numbers.stats(f, role, leader, hashes.newest(), sendsRefused(f)),
                numbers.figures(f, ageMillis(now), leaderChanges.get(), now),
                Map.of("commit", core.commitLatency.sinceStart(), "fsync", core.fsyncLatency.sinceStart()),
                cause == null ? null : reason(cause),
                cause != null,
                f.removed());
    }
}
