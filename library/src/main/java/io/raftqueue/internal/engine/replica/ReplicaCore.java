package io.raftqueue.internal.engine.replica;

import io.raftqueue.Role;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.ConsensusListener;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.consensus.SnapshotPoint;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.LinearizableReads;
import io.raftqueue.internal.engine.replica.call.TrailingLeases;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.engine.replica.status.ClockSkewMonitor;
import io.raftqueue.internal.engine.replica.status.LatencyHistogram;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One member: consensus, log, state, sessions and membership, without a clock, thread or socket of its own. One thread
 * at a time runs it, in batches: that thread calls {@link #sampleClocks}, passes in messages ({@link #receive}),
 * commands and {@link #tick}s, then calls {@link #endOfBatch} once, which appends, sends, calls fsync, commits, applies
 * and responds.
 *
 * <p>This class creates the parts, gives each the others that it needs, and routes events between them.
 *
 * <p>Any exception from this class is fatal: the caller must mark the node as failed before it sends or completes
 * anything else.
 */
final class ReplicaCore implements ConsensusListener, Applier.Listener, Membership.Replica, BatchProcessor, PeerInbox {

    private static final long RECENT_MILLIS = 1_000;

    // The adapters to the other packages use these parts: ReplicaFacade, CoreSessionHost and CoreStatusSource.
    final Environment env;
    final SegmentedLog log;
    final StallDetector stalls;
    final Consensus consensus;
    final Membership membership;
    final CurrentState state;
    final StateWatcher stateWatcher;
    final StateImages images;
    final TakeLedger takes;
    final Capacity capacity;
    final Admission admission;
    final DiskWatch disk;
    final ClusterWallClock wallClock;
    final OpenCalls calls;
    final ClientSession session;
    final LinearizableReads reads;
    final ForwardedBatches forwarded;
    final LogSync sync;
    final SnapshotSchedule snapshots;
    final SnapshotTransfers transfers;
    final TransferSpace transferSpace;
    final Verification verification;
    final RepairWaits repairWaits;
    final TrailingLeases trailingLeases;
    final LatencyHistogram commitLatency = new LatencyHistogram();
    final ClockSkewMonitor clocks = new ClockSkewMonitor();

    private final ReplayFootprint footprint;
    private final Applier applier;
    private final Repairs repairs;
    private final AppliedResults results;
    private final RestoreMarker restoreMarker;
    private final RejoinCompletion rejoin;
    private final ClockSteps clockSteps;
    private final LeaderDiskSpace diskSpace;
    private final LeaderMaintenance maintenance;
    private final OutcomeLimit outcomeLimit;
    private final TickPace pace;
    private boolean leaderChanged;
    private long now;

    ReplicaCore(Environment env) {
        this.env = env;
        this.log = env.log();
        this.stalls = new StallDetector(
                env.nanoTime(), env.wallMillis(), env.consensus().quorumTimeout());
        this.pace = new TickPace(env.consensus());
        UUID self = env.self().incarnation();
        long epoch = ClientSession.epochOf(
                env.self().identity().epoch(), env.uuids().get().hashCode());
        this.takes = new TakeLedger(log::body, env.background());
        this.stateWatcher = new StateWatcher(log, env.events(), takes, new SettingsChanges(env.queueMap()));
        this.consensus = new Consensus(env.consensus(), self, log, this::send, this, env.random(), env.engine());
        this.membership = new Membership(
                env.self(), env.network(), consensus, log, epoch << 16, env.uuids(), env.events()::describeNode, this);
        this.state = new CurrentState(consensus, log);
        this.disk = new DiskWatch(log, env.background());
        this.capacity = new Capacity(env, consensus, membership, state, disk);
        HeapCapacity heap = capacity.heap;
        this.calls = new OpenCalls(env.self().name(), heap.inFlight(), env.events()::callOpened);
        this.session = new CoreSessionHost(this).newSession(epoch);
        this.admission = new Admission(env, state, stateWatcher::of, capacity, disk, session, this::readBarrier);
        this.images = new StateImages(env, state, heap);
        this.wallClock = new ClusterWallClock(env, consensus, membership, state, stalls);
        this.forwarded = new ForwardedBatches(env, consensus, membership, state, this::now, this::onRejected);
        this.sync = new LogSync(env, consensus, this::now);
        this.footprint = new ReplayFootprint(log, state);
        this.applier = new Applier(log, consensus, state, images, stateWatcher, footprint, this);
        this.snapshots = new SnapshotSchedule(
                env,
                consensus,
                state,
                disk,
                images,
                new LaggingMembers(self, consensus, membership.health()),
                this::now);
        this.results = new AppliedResults(env, membership, state, session, takes, snapshots.unread, this::now);
        this.transferSpace = new TransferSpace(env, consensus, membership, state, snapshots);
        this.transfers = new SnapshotTransfers(
                env, consensus, membership, transferSpace, this::onSnapshotInstalled, this::now, epoch << 16);
        this.verification = new Verification(env);
        this.repairs =
                new Repairs(env, consensus, membership, state, snapshots, newOwnCommand(), this::now, epoch << 16);
        this.repairWaits = new RepairWaits(log.damage(), state, session);
        this.trailingLeases = new TrailingLeases(session::add, membership::formatLevel);
        this.restoreMarker = new RestoreMarker(env, consensus, membership, stalls, wallClock);
        this.rejoin = new RejoinCompletion(env, consensus);
        this.diskSpace = new LeaderDiskSpace(log, consensus, membership, disk, capacity.disk, forwarded);
        this.clockSteps = new ClockSteps(env.self().name(), consensus, state, wallClock, newOwnCommand());
        this.outcomeLimit = new OutcomeLimit(self, state, heap, session, newOwnCommand());
        this.maintenance = new LeaderMaintenance(
                state,
                wallClock,
                newOwnCommand(),
                heap,
                newOwnCommand(),
                new LogCleaner(log, state, disk, new RewriteBudget(log, disk, diskSpace), newOwnCommand()),
                new DeadLetterMover(log, state, diskSpace, capacity, newOwnCommand()),
                new RedriveDriver(log, state, heap, diskSpace, wallClock, newOwnCommand()));
        this.reads = new LinearizableReads(
                id -> consensus.readIndex(id, now),
                consensus::cancelRead,
                () -> maintenance.isCatchingUp(now),
                env.completions());
    }

    /** Starts a linearizable read for this member itself. */
    void readBarrier(OpenCall<Void> call) {
        if (calls.admit(call)) {
            reads.add(call);
        }
    }

    private OwnCommand newOwnCommand() {
        return new OwnCommand(env, calls, session, this::now);
    }

    private void send(io.raftqueue.internal.engine.consensus.Envelope envelope, @Nullable Member to) {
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
            capacity.onApplied(0);
            point = pointOf(snapshot);
        }
        membership.start(point == null ? null : point.configuration(), now);
        consensus.start(point, now);
        wallClock.start();
        membership.tick(now);
        repairs.noteSuppliers(); // a body may be read before the first tick
    }

    private static SnapshotPoint pointOf(StoredSnapshot snapshot) {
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
        clockSteps.onSample(sample);
        return sample;
    }

    @Override
    public void receive(Envelope envelope) {
        pace.onMessage(envelope.message());
        membership.receive(envelope, now);
    }

    @Override
    public void rejectDuplicateProcess(Envelope envelope) {
        membership.rejections().rejectDuplicateProcess(envelope, now);
    }

    @Override
    public UUID self() {
        return env.self().incarnation();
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
        Repairs.check(envelope.message());
    }

    @Override
    public void peerLost(UUID peer) {
        pace.onActivity();
        membership.onPeerLost(peer);
        consensus.peerUnreachable(peer, now);
    }

    @Override
    public void tick() {
        consensus.tick(now);
        membership.tick(now);
        session.tick(now);
        if (consensus.isDiskFull()) {
            reads.failBeyond(log.lastIndex(), disk::diskFullException);
        }
        reads.tick();
        reads.onApplied(state().appliedIndex()); // completes reads that were held back
        failCallsIfRemoved();
        wallClock.tick(now);
        clockSteps.tick(now);
        maintenance.tick(now);
        outcomeLimit.tick(now);
        transfers.tick(now);
        repairs.tick(now);
        repairWaits.tick();
        verification.tick(now);
        rejoin.tick();
        snapshots.tick(now);
        disk.tick(now);
        capacity.tick(now);
        diskSpace.tick(now);
        membership.announce(disk.stats().belowWatermark(), now);
    }

    private void failCallsIfRemoved() {
        if (membership.cluster().removed()) {
            repairWaits.releaseAll();
            session.failWaiting(membership::removedException);
            reads.close(membership::removedException);
        }
    }

    /** Processes everything that was passed in since the last call. */
    @Override
    public void endOfBatch() {
        handleDeferredEvents();
        trailingLeases.releaseUnlessLingering(session, now);
        session.pump(now);
        reads.pump();
        forwarded.pump();
        consensus.flush(now, forwarded.lastRemoteIndex());
        boolean othersSuffice = canCommitWithoutSelf();
        sync.pump(consensus.role() == RaftRole.LEADER ? othersSuffice : !session.idle());
        long durable = log.durableIndex();
        consensus.durableAdvanced(now); // whichever thread has called fsync: the one that writes a snapshot may too
        consensus.flush(now, forwarded.lastRemoteIndex());
        sync.setAwaited(!othersSuffice || consensus.commitAwaitsLocalSync(), durable);
        transfers.endOfBatch(now);
        applier.apply();
        if (session.busyNanos(now)
                == 0) { // otherwise the next entry carries the commit index, which saves a third of all messages
            consensus.sendCommit(now);
        }
        log.committed(state().appliedIndex());
        membership.appliedLevel(state().level());
        if (state.hasReplayedLog()) {
            membership.formatLevels().onReplayed();
        }
        stateWatcher.headerSizes.setLevel(state().level());
        pace.onBatchEnded(log.lastIndex(), state().appliedIndex(), now);
        env.events().batchEnded(now);
    }

    @Override
    public Throwable explain(Throwable failure) {
        return footprint.explain(failure);
    }

    /** Whether this member is the leader, and the others can commit without its copy. */
    private boolean canCommitWithoutSelf() {
        Configuration members = consensus.configuration();
        return consensus.role() == RaftRole.LEADER && members != null && members.toleratesOneFailure();
    }

    /** Handles events that were deferred because the consensus module is not reentrant. */
    private void handleDeferredEvents() {
        if (leaderChanged) {
            leaderChanged = false;
            pace.onActivity();
            session.leaderChanged(now);
            membership.requests().leaderChanged(now);
        }
        transfers.beginRequested(now);
    }

    @Override
    public void received(UUID from, PeerMessage message) {
        if (message instanceof PeerMessage.Consensus c) {
            if (c.envelope().message() instanceof PreVoteRequest || c.envelope().message() instanceof VoteRequest) {
                wallClock.sendTimeTo(from); // before the vote, so that the winner has received it
                restoreMarker.notifyCandidate(from);
            }
            consensus.receive(c.envelope(), now);
        } else if (message instanceof PeerMessage.WallClockTime c) {
            wallClock.recordPeerTime(from, c.millis(), now);
        } else if (message instanceof PeerMessage.Restored) {
            restoreMarker.onNotification();
        } else if (message instanceof PeerMessage.MemberReport report) {
            capacity.disk.onSpace(from, report.diskSpace());
        } else if (message instanceof Forward f) {
            forwarded.onForward(from, f);
        } else if (message instanceof ForwardRejected r) {
            onRejected(r);
        } else if (message instanceof SnapshotChunk c) {
            transfers.onChunk(from, c, now);
        } else if (message instanceof PeerMessage.BodyRequest request) {
            repairs.onRequest(from, request);
        } else if (message instanceof PeerMessage.BodyResponse response) {
            repairs.onResponse(from, response);
        } else if (message instanceof SnapshotProgress p) {
            transfers.onProgress(from, p, now);
        } else if (message instanceof PeerMessage.SpaceRequest) {
            transfers.onSpaceRequest(from);
        } else if (message instanceof PeerMessage.SpaceReport report) {
            transferSpace.onReport(from, report);
        }
    }

    private void onRejected(ForwardRejected rejection) {
        session.onRejected(rejection, now);
    }

    private void onSnapshotInstalled(StoredSnapshot snapshot) {
        applier.load(snapshot);
        capacity.onApplied(0);
        consensus.snapshotInstalled(pointOf(snapshot), now);
        results.onSnapshotInstalled();
        reads.onApplied(snapshot.index());
        env.events().queuesChanged();
    }

    @Override
    public void onBatchApplied(Entry entry, CommandBatch batch, BatchResult result) {
        capacity.disk.onBatchApplied(batch.commands(), entry.payload().length);
        Command last = batch.commands().get(batch.commands().size() - 1);
        if (!batch.node().equals(self()) && last.needsDiskSpace() && isRecent(entry)) {
            clocks.recordSendTime(membership.nameOf(batch.node()), last.body(0).sentAtMillis(), now);
        }
        if (result instanceof BatchResult.Fenced || result instanceof BatchResult.Gap) {
            forwarded.forget(batch.node(), batch.epoch());
        }
        results.onBatch(batch, result);
    }

    /** Whether the leader appended the entry recently by cluster time, meaning that this node is not catching up. */
    private boolean isRecent(Entry entry) {
        return entry.term() == consensus.term() && consensus.clusterTime() - entry.time() < RECENT_MILLIS;
    }

    @Override
    public void onConfigurationApplied() {
        results.checkSessionEnded();
    }

    @Override
    public void onWallClockAdvanced() {
        maintenance.onWallClockAdvanced(now);
    }

    @Override
    public void onRestoreRecorded(long term) {
        restoreMarker.onRecorded(term);
    }

    @Override
    public void onEntriesApplied(long bytes) {
        capacity.onApplied(bytes);
        reads.onApplied(state().appliedIndex());
        forwarded.pump();
        snapshots.applied(bytes);
    }

    @Override
    public void onBootstrapped() {
        reads.retryPending();
    }

    @Override
    public void membersChanged() {
        env.events().membersChanged();
    }

    @Override
    public void changedAutomatically(VoterStatus.Change change) {
        env.events().changedAutomatically(change);
    }

    @Override
    public long wallMillis() {
        return env.wallMillis().getAsLong();
    }

    @Override
    public void fatal(RuntimeException cause) {
        env.events().fatal(cause);
    }

    @Override
    public long appliedIndex() {
        return state().appliedIndex();
    }

    @Override
    public long heapBytes() {
        return Math.min(env.heap().heap(), PeerMessage.MemberReport.MAX_BYTES);
    }

    @Override
    public long neededHeapBytes() {
        return capacity.heap.neededHeap();
    }

    @Override
    public long diskSpace() {
        return capacity.disk.spaceOf(self());
    }

    @Override
    public boolean storesNothing() {
        return stateWatcher.table().size() == 0;
    }

    @Override
    public boolean isDamaged() {
        return log.damage().status().exists();
    }

    @Override
    public WorkerActivity workerActivity() {
        return env.events().workerActivity();
    }

    /** Whether committed entries remain to be applied: if so, call {@link #endOfBatch} again. */
    boolean hasBacklog() {
        return applier.hasBacklog();
    }

    /** How long to wait for new work before the next call of {@link #endOfBatch}. */
    @Override
    public long idleNanos() {
        if (hasBacklog() || consensus.awaitsFlush()) { // applying proposes the batches that were waiting for it
            return 0;
        }
        long check = session.checkNanos(now);
        return Math.min(session.lingerNanos(now), check == 0 ? Long.MAX_VALUE : check);
    }

    /** An idle member sleeps until its next deadline. The periodic checks in {@link #tick} run whenever it wakes. */
    @Override
    public long sleepNanos() {
        return nanosWithoutTicks(pace.maxSleepNanos);
    }

    /** Returns how long this member needs no tick, up to {@code limit}, unless a task arrives. */
    private long nanosWithoutTicks(long limit) {
        if (pace.wasActiveRecently(now) || hasWorkInProgress()) {
            return 0;
        }
        long nanos = Math.min(limit, Math.min(consensus.sleepNanos(now), verification.sleepNanos(now)));
        return maintenance.isDueWithin(nanos) ? 0 : nanos;
    }

    /** Between its rounds of housekeeping, an idle member without peers wakes only to watch the clocks. */
    @Override
    public long prolongSleep() {
        long nanos = clockSteps.isPending() ? 0 : pace.prolongSleep(now, this::nanosWithoutBatches);
        if (nanos > 0) {
            wallClock.tick(now);
            env.events().stillIdle(now);
        }
        return nanos;
    }

    private long nanosWithoutBatches(long limit) {
        Configuration members = consensus.configuration();
        boolean alone = members != null && members.members().size() == 1;
        return alone && !capacity.hasShortage() ? nanosWithoutTicks(limit) : 0;
    }

    private boolean hasWorkInProgress() {
        return session.pending() > 0
                || reads.hasWaiting()
                || log.durableIndex() < log.lastIndex()
                || state().appliedIndex() < log.lastIndex()
                || disk.stats().belowWatermark()
                || log.isReclaimingBehind()
                || isDamaged()
                || transfers.isActive()
                || clockSteps.isPending()
                || membership.isChanging();
    }

    @Override
    public int awaitedCommands() {
        return session.awaitedCommands(now);
    }

    @Override
    public void configurationChanged(Configuration newest, long index, boolean isCommitted) {
        membership.configurationChanged(newest);
    }

    @Override
    public void roleChanged(RaftRole from, RaftRole to, long term) {
        forwarded.termChanged();
        if (from == RaftRole.LEADER) {
            membership.onLeadershipLost();
            transfers.stopSending();
        }
        Role before = role(from);
        Role after = role(to);
        if (before != after) {
            env.events().roleChanged(before, after, term);
        }
    }

    @Override
    public void leaderChanged(@Nullable UUID leader, long term) {
        leaderChanged = true;
        membership.leaderChanged();
        env.events().leaderChanged(leader == null ? null : membership.nameOf(leader), term);
    }

    @Override
    public long wallClock(Configuration members) {
        return wallClock.majorityTime(members, now);
    }

    @Override
    public boolean wasRestoredFromBackup() {
        return restoreMarker.needsRecording();
    }

    @Override
    public long restoreTime() {
        return restoreMarker.timeToRecord();
    }

    @Override
    public void serving(long term) {
        state.onServing();
    }

    @Override
    public void readReady(long readId, long index) {
        reads.onReadIndex(readId, index, state().appliedIndex());
    }

    @Override
    public void snapshotNeeded(Member follower, long term) {
        transfers.request(follower);
    }

    @Override
    public void followerLostEntries(Member follower, long acknowledged) {
        membership.rejections().rejectStaleCopy(follower, acknowledged);
    }

    /** Returns the applied state. Loading a snapshot replaces the instance. */
    QueueState state() {
        return state.get();
    }

    /** The monotonic clock at the latest sample. */
    long now() {
        return now;
    }

    /** This term's no-op is committed, and applied here with everything before it. */
    boolean ready() {
        return state.isReadyToLead();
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
