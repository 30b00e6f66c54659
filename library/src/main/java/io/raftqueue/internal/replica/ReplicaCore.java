package io.raftqueue.internal.replica;

import io.raftqueue.NoLeaderException;
import io.raftqueue.Role;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.ConsensusListener;
import io.raftqueue.internal.consensus.ConsensusOptions;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.consensus.RaftOutbox;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.consensus.RaftStorage;
import io.raftqueue.internal.consensus.SnapshotPoint;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.log.StoredSnapshot;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerMessage.Forward;
import io.raftqueue.internal.net.PeerMessage.ForwardRefused;
import io.raftqueue.internal.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.replica.call.ClientSession;
import io.raftqueue.internal.replica.call.HeapRoom;
import io.raftqueue.internal.replica.call.LinearizableReads;
import io.raftqueue.internal.replica.call.OpenCalls;
import io.raftqueue.internal.replica.status.LatencyHistogram;
import io.raftqueue.internal.replica.status.MemberClocks;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member: consensus, log, state, sessions and membership, without a clock, thread or socket of its own. One thread
 * at a time runs it, in batches: that thread calls {@link #sampleClocks}, passes in messages ({@link #receive}),
 * commands and {@link #tick}s, then calls {@link #endOfBatch} once, which appends, sends, calls fsync, commits, applies
 * and responds.
 *
 * <p>Any exception from this class is fatal: the caller must mark the node as failed before it sends or completes
 * anything else.
 */
final class ReplicaCore implements ConsensusListener, Membership.Replica, BatchProcessor, PeerInbox {
    /** Creates the consensus module. Tests disable one Raft rule at a time, to prove that each is needed. */
    interface Rulebook {
        Consensus consensus(
                ConsensusOptions options,
                UUID self,
                RaftStorage storage,
                RaftOutbox outbox,
                ConsensusListener listener,
                RandomGenerator random);
    }

    final Environment world;
    final SegmentedLog log;
    final StallDetector stalls;
    final HeapRoom heap;
    final OpenCalls calls;
    final ClientSession session;
    final LinearizableReads reads;
    final ForwardedBatches forwarded;
    final SnapshotTransfers transfers;
    final SnapshotSchedule snapshots;
    final DiskWatch disk;
    final LeaderDiskSpace diskSpace;
    final LogSync sync;
    final LatencyHistogram fsyncLatency = new LatencyHistogram();
    final LatencyHistogram commitLatency = new LatencyHistogram();
    final StateWatcher stored;
    final MemberClocks clocks = new MemberClocks();

    final Applier applier;
    final Consensus consensus;
    final Membership membership;
    final ClusterWallClock wallClock = new ClusterWallClock(this);
    final RestoredMark restored;
    final DueDeliveries deliveries = new DueDeliveries(this);
    private long readyFrom;
    private boolean leaderChanged;
    private final List<Member> needSnapshot = new ArrayList<>();
    private long now;

    ReplicaCore(Environment world) {
        this(world, Consensus::new);
    }

    ReplicaCore(Environment world, Rulebook rulebook) {
        this.world = world;
        this.log = world.log();
        this.stalls = new StallDetector(
                world.nanoTime(), world.wallMillis(), world.consensus().quorumTimeout());
        UUID self = world.self().incarnation();
        long epoch = ClientSession.epochOf(
                world.self().identity().epoch(), world.uuids().get().hashCode());
        this.stored = new StateWatcher(log, world.events());
        this.applier = new Applier(this);
        this.consensus = rulebook.consensus(world.consensus(), self, log, this::send, this, world.random());
        this.membership = new Membership(
                world.self(),
                world.network(),
                consensus,
                log,
                epoch << 16,
                world.uuids(),
                world.events()::situation,
                this);
        this.heap = new HeapRoom(world.heap());
        this.calls = new OpenCalls(world.self().name(), heap.underWay());
        this.session = new CoreSessionHost(this).newSession(epoch);
        this.reads = new LinearizableReads(
                id -> consensus.readIndex(id, now),
                consensus::cancelRead,
                () -> deliveries.areBehind(now),
                world.completions());
        this.forwarded = new ForwardedBatches(this);
        this.transfers = new SnapshotTransfers(this, epoch << 16);
        this.sync = new LogSync(this);
        this.disk = new DiskWatch(log, world.background());
        this.diskSpace = new LeaderDiskSpace(this);
        this.snapshots = new SnapshotSchedule(this);
        this.restored = new RestoredMark(this);
    }

    private void send(io.raftqueue.internal.consensus.Envelope envelope, @Nullable Member to) {
        membership.send(envelope.to(), to, new PeerMessage.Consensus(envelope));
    }

    /** Loads the latest snapshot and starts the replica. */
    @Override
    public void start() {
        now = stalls.sample().nanos();
        SnapshotPoint point = null;
        StoredSnapshot snapshot = log.snapshot();
        if (snapshot != null) {
            applier.load(snapshot);
            point = pointOf(snapshot);
        }
        membership.start(point == null ? null : point.configuration(), now);
        consensus.start(point, now);
        wallClock.start();
        membership.tick(now);
    }

    static SnapshotPoint pointOf(StoredSnapshot snapshot) {
        Configuration configuration = InternalEntryCodec.decode(snapshot.configuration());
        if (configuration == null) {
            throw new IllegalStateException("the snapshot at index " + snapshot.index() + " has no members");
        }
        return new SnapshotPoint(snapshot.index(), snapshot.term(), snapshot.clusterTime(), configuration);
    }

    /** The only place where time advances, so a stall is handled before anything is proposed with the new time. */
    @Override
    public ClockSample sampleClocks() {
        ClockSample sample = stalls.sample();
        now = sample.nanos();
        if (sample.stall() == ClockSample.Stall.LONG) {
            consensus.resumeAfterStall(now);
        } else {
            consensus.advanceClock(now);
        }
        return sample;
    }

    @Override
    public void receive(Envelope envelope) {
        membership.receive(envelope, now);
    }

    @Override
    public void refuseSecondProcess(Envelope envelope) {
        membership.refusals().secondProcess(envelope, now);
    }

    @Override
    public UUID self() {
        return world.self().incarnation();
    }

    @Override
    public boolean isPeer(UUID server) {
        return membership.isPeer(server);
    }

    @Override
    public @Nullable String idOf(UUID server) {
        return membership.idOf(server);
    }

    @Override
    public void validate(Envelope envelope) {
        if (envelope.message() instanceof Forward forward) {
            ForwardedBatches.check(envelope.sender(), forward);
        }
    }

    @Override
    public void peerLost(UUID peer) {
        membership.lost(peer);
        consensus.peerUnreachable(peer, now);
    }

    @Override
    public void tick() {
        consensus.tick(now);
        membership.tick(now);
        session.tick(now);
        if (consensus.full()) {
            reads.refuseBehind(log.lastIndex(), disk::refusal);
        }
        reads.tick();
        reads.applied(state().appliedIndex()); // completes reads that were held back
        endCallsOfRemoved();
        wallClock.tick(now);
        deliveries.tick(now);
        transfers.tick(now);
        snapshots.tick(now);
        disk.tick(now);
        diskSpace.tick(now);
        membership.tell(disk.figures().belowWatermark(), now);
    }

    private void endCallsOfRemoved() {
        if (membership.cluster().removed()) {
            session.endWaiting(this::removal);
            reads.close(this::removal);
        }
    }

    /** Returns the exception for calls to this member after its removal. */
    NoLeaderException removal() {
        return Membership.removal(
                world.self().name(), Objects.requireNonNull(consensus.configuration()), consensus.leader());
    }

    /** Processes everything that was passed in since the last call. */
    @Override
    public void endOfBatch() {
        actOnConsensus();
        session.pump(now);
        reads.pump();
        forwarded.pump();
        consensus.flush(now, forwarded.newestOfOthers());
        boolean othersSuffice = leadsOthers();
        sync.pump(othersSuffice);
        long durable = log.durableIndex();
        consensus.flush(now, forwarded.newestOfOthers());
        sync.awaited(!othersSuffice || consensus.awaitsOwnCopy(), durable);
        applier.apply();
        if (session.busyNanos(now)
                == 0) { // otherwise the next entry carries the commit index, which saves a third of all messages
            consensus.sendCommit(now);
        }
        log.committed(state().appliedIndex());
        membership.appliedLevel(state().level());
        world.events().batchEnded(now);
    }

    /** Whether this member is the leader, and the others can commit without its copy. */
    private boolean leadsOthers() {
        Configuration members = consensus.configuration();
        return consensus.role() == RaftRole.LEADER && members != null && members.sparesOne();
    }

    /** Handles events that were deferred because the consensus module is not reentrant. */
    private void actOnConsensus() {
        if (leaderChanged) {
            leaderChanged = false;
            session.leaderChanged(now);
            membership.requests().leaderChanged(now);
        }
        if (!needSnapshot.isEmpty()) {
            List<Member> lagging = List.copyOf(needSnapshot);
            needSnapshot.clear();
            lagging.forEach(this::beginTransfer);
        }
    }

    /** Starts a snapshot transfer, unless the member is down: a transfer pins the files that it may still read. */
    private void beginTransfer(Member lagging) {
        if (membership.health().present(lagging.incarnation(), now)) {
            transfers.begin(lagging, now);
        } else {
            consensus.snapshotFailed(lagging.incarnation(), now);
        }
    }

    @Override
    public void received(UUID from, PeerMessage message) {
        if (message instanceof PeerMessage.Consensus c) {
            if (c.envelope().message() instanceof PreVoteRequest || c.envelope().message() instanceof VoteRequest) {
                wallClock.tell(from); // before the vote, so that the winner has received it
                restored.tell(from);
            }
            consensus.receive(c.envelope(), now);
        } else if (message instanceof PeerMessage.Calendar c) {
            wallClock.told(from, c.millis(), now);
        } else if (message instanceof PeerMessage.Restored) {
            restored.told();
        } else if (message instanceof Forward f) {
            forwarded.forwarded(from, f);
        } else if (message instanceof ForwardRefused r) {
            session.refused(r, now);
        } else if (message instanceof SnapshotChunk c) {
            transfers.received(from, c, now);
        } else if (message instanceof SnapshotProgress p) {
            transfers.progress(from, p, now);
        }
    }

    @Override
    public void founded() {
        reads.askAgain();
    }

    @Override
    public void membersChanged() {
        world.events().membersChanged();
    }

    @Override
    public void fatal(RuntimeException cause) {
        world.events().fatal(cause);
    }

    @Override
    public long appliedIndex() {
        return state().appliedIndex();
    }

    @Override
    public boolean storesNothing() {
        return stored.all().isEmpty();
    }

    /** Whether committed entries remain to be applied: if so, call {@link #endOfBatch} again. */
    boolean behind() {
        return applier.behind();
    }

    /** How long to wait for new work before the next call of {@link #endOfBatch}. */
    @Override
    public long idleNanos() {
        if (behind() || consensus.awaitsFlush()) { // applying proposes the batches that were waiting for it
            return 0;
        }
        long busy = session.busyNanos(now);
        return Math.min(session.gatherNanos(now), busy == 0 ? Long.MAX_VALUE : busy);
    }

    @Override
    public void configurationChanged(Configuration newest, long index, boolean isCommitted) {
        membership.configurationChanged(newest);
    }

    @Override
    public void roleChanged(RaftRole from, RaftRole to, long term) {
        forwarded.termChanged();
        if (from == RaftRole.LEADER) {
            membership.deposed();
            transfers.stopSending();
            needSnapshot.clear();
        }
        Role before = role(from);
        Role after = role(to);
        if (before != after) {
            world.events().roleChanged(before, after, term);
        }
    }

    @Override
    public void leaderChanged(@Nullable UUID leader, long term) {
        leaderChanged = true;
        membership.leaderChanged();
        world.events().leaderChanged(leader == null ? null : membership.nameOf(leader), term);
    }

    @Override
    public long calendar(Configuration members) {
        return wallClock.agreed(members, now);
    }

    @Override
    public boolean restored() {
        return restored.isNews();
    }

    @Override
    public void serving(long term) {
        readyFrom = consensus.commitIndex();
    }

    @Override
    public void readReady(long readId, long index) {
        reads.answered(readId, index, state().appliedIndex());
    }

    @Override
    public void snapshotNeeded(Member follower, long term) {
        needSnapshot.add(follower);
    }

    @Override
    public void acknowledgedIsGone(Member follower, long acknowledged) {
        membership.refusals().oldCopy(follower, acknowledged);
    }

    /** Returns the applied state. Loading a snapshot replaces the instance. */
    QueueState state() {
        return applier.state();
    }

    /** The monotonic clock at the latest sample. */
    long now() {
        return now;
    }

    /** This term's no-op is committed, and applied here with everything before it. */
    boolean ready() {
        return consensus.serving() && state().appliedIndex() >= readyFrom;
    }

    static Role role(RaftRole role) {
        return switch (role) {
            case LEADER -> Role.LEADER;
            case FOLLOWER -> Role.FOLLOWER;
            case PRE_CANDIDATE, CANDIDATE -> Role.CANDIDATE;
            case LEARNER -> Role.LEARNER;
        };
    }
}
