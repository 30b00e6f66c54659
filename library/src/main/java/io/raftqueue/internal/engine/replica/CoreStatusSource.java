package io.raftqueue.internal.engine.replica;

import io.raftqueue.MemberStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.ClusterIdentity;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.membership.PeerHealth;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.status.LatencyHistogram;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.engine.replica.status.ReplicaView;
import io.raftqueue.internal.engine.replica.status.StatusSource;
import io.raftqueue.internal.model.backend.OpenCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the data for {@link PublishedStatus} from the core. */
final class CoreStatusSource implements StatusSource {
    private final ReplicaCore core;
    private long committed;
    private long committedAt;

    CoreStatusSource(ReplicaCore core) {
        this.core = core;
    }

    @Override
    public ReplicaView view(long now) {
        Consensus consensus = core.consensus;
        SegmentedLog log = core.log;
        ClusterIdentity cluster = core.membership.cluster();
        PeerHealth health = core.membership.health();
        return new ReplicaView(
                new ReplicaView.Leadership(
                        ReplicaCore.role(consensus.role()),
                        consensus.term(),
                        consensus.leader(),
                        core.ready(),
                        consensus.millisSinceLeaderContact(now),
                        stuckMillis(now)),
                new ReplicaView.Log(
                        core.state().appliedIndex(),
                        consensus.commitIndex(),
                        consensus.knownCommitIndex(),
                        log.lastIndex(),
                        log.termAt(log.lastIndex())),
                new ReplicaView.Cluster(
                        cluster.id(),
                        consensus.configuration(),
                        consensus.configurationIndex(),
                        members(now),
                        core.membership.joinProblem(),
                        cluster.awaitsOlderCluster(),
                        cluster.leaving(),
                        cluster.removed(),
                        core.membership.voters().status(now),
                        core.membership.voters().mayStandBy()),
                new ReplicaView.Disks(
                        health.storageFull(consensus.configuration(), consensus.leader(), now),
                        health.nearlyFull(consensus.configuration(), now),
                        consensus.isDiskFull()),
                new ReplicaView.Activity(core.session.pending(), core.transfers.sending(), core.transfers.sentBytes()),
                core.capacity.view());
    }

    /** Returns how long this leader has had uncommitted entries without committing any. */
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
        UUID self = core.env.self().incarnation();
        UUID leader = core.consensus.leader();
        Map<UUID, FollowerStatus> followers = core.consensus.followers(now).stream()
                .collect(Collectors.toMap(f -> f.member().incarnation(), f -> f));
        List<MemberStatus> members = new ArrayList<>();
        for (Member m : configuration.members()) {
            boolean isSelf = m.incarnation().equals(self);
            FollowerStatus follower = followers.get(m.incarnation());
            long silence = isSelf ? 0 : core.membership.health().silenceNanos(m.incarnation(), now);
            Role role = m.incarnation().equals(leader) ? Role.LEADER : m.voter() ? Role.FOLLOWER : Role.LEARNER;
            members.add(new MemberStatus(
                    m.id(),
                    isSelf ? core.env.self().raftAddress() : m.raftAddress(), // recording a move needs a leader
                    m.httpAddress(),
                    isSelf ? ReplicaCore.role(core.consensus.role()) : role,
                    m.voter(),
                    isSelf,
                    core.membership.reachability().isReachable(m, now),
                    follower == null ? -1 : follower.lag(),
                    silence < 0 ? null : Duration.ofNanos(silence)));
        }
        return List.copyOf(members);
    }

    @Override
    public boolean followsLeader() {
        return core.consensus.leader() != null && core.consensus.role() != RaftRole.LEADER;
    }

    @Override
    public void probeLeader(CompletableFuture<Void> result, long deadline, long now) {
        core.readBarrier(OpenCall.read(result, deadline, now));
    }

    @Override
    public QueueState state() {
        return core.state();
    }

    @Override
    public void hashInBackground(BiConsumer<Long, @Nullable Throwable> done) {
        core.images.hash(done);
    }

    @Override
    public LocalNode self() {
        return core.env.self();
    }

    @Override
    public PeerNetwork network() {
        return core.env.network();
    }

    @Override
    public long nanoTime() {
        return core.env.nanoTime().getAsLong();
    }

    @Override
    public long ongoingStallMillis(long now) {
        return core.stalls.ongoingStallMillis(now);
    }

    @Override
    public boolean isMoving() {
        return core.membership.isMoving();
    }

    @Override
    public @Nullable String connectionProblem(String raftAddress) {
        return core.membership.reachability().connectionProblem(raftAddress);
    }

    @Override
    public long queueDepth() {
        return core.stateWatcher.table().depth();
    }

    @Override
    public Storage storage() {
        return new Storage(core.log.snapshotIndex(), core.log.snapshotTerm(), core.log.diskBytes(), core.disk.stats());
    }

    @Override
    public LogDamage damage() {
        return core.log.damage();
    }

    @Override
    public long verifiedAtMillis() {
        return core.verification.completedAtMillis();
    }

    @Override
    public @Nullable String transferShortage() {
        return core.transferSpace.shortage();
    }

    @Override
    public LatencyHistogram commitLatency() {
        return core.commitLatency;
    }

    @Override
    public LatencyHistogram fsyncLatency() {
        return core.sync.latency;
    }
}
