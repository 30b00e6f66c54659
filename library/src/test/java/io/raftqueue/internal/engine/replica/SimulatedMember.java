package io.raftqueue.internal.engine.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.CorruptLogException;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.membership.LeaderSearch;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.membership.MembersList;
import io.raftqueue.internal.engine.membership.StoredConfiguration;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One member of a {@link SimulatedNodes} cluster: the real core, state machine, sessions and log, on a simulated disk
 * with a drifting clock. Tasks that run on other threads in production are queued here until the schedule runs them.
 */
final class SimulatedMember extends NoOpEvents {
    static final LogOptions SMALL_LOG = LogOptions.defaults()
            .withSegmentBytes(4096)
            .withTailCacheBytes(2048)
            .withRetainedBytes(8192) // small, so that snapshots are needed often
            .withWatermark(0, 0);

    final SimulatedNodes nodes;
    final int slot;
    String name;
    String address;
    String httpAddress = "";
    Begin begin;
    final ArrayDeque<Runnable> raftTasks = new ArrayDeque<>();
    final ArrayDeque<Runnable> diskTasks = new ArrayDeque<>();
    /** Pending tasks that encode the state for a snapshot. */
    final ArrayDeque<Runnable> encodings = new ArrayDeque<>();
    /** The log fsync in progress. */
    private @Nullable Runnable force;

    private long forcedAt;
    private long forceNanos;
    SimulatedDisk disk;
    ReplicaCore core;
    /** Called with the name of each queue that received messages. */
    Consumer<String> arrivals = queue -> {};

    /** How often the core has reported a change of the queues. */
    int queueChanges;

    /** Called with the time at the end of each batch. */
    LongConsumer afterBatch = now -> {};

    /** Whether reading a message body from the log throws {@link OutOfMemoryError}. */
    boolean noMemoryForBodies;

    /** Called before each step of the Raft thread. It can stall the thread by advancing the time. */
    Consumer<BatchStep> atStep = step -> {};

    /** The format level that connections to this member report. */
    int formatLevel = CommandCodec.LEVEL;
    /** False for a member that stands for a release up to 0.5.0. */
    boolean sendsReports = true;

    /** The heap of its next start. */
    long heapBytes = 1L << 40;

    /** The {@code voters} option of its next start; 0 for none. */
    int voters;
    /** Whether it is gone permanently, so that another member may have its address. */
    boolean retired;

    long retiredAt;

    /** Set while the member is not up, because its start has found damage and looks for a leader. */
    @Nullable
    LeaderSearch search;

    /** Set during a graceful shutdown. */
    @Nullable
    SimulatedShutdown shutdown;

    /** Whether it has ever announced a shutdown. */
    boolean hasAnnouncedShutdown;

    boolean up;

    /** When it last started. */
    long startedAt;

    /** The segments that its last start has kept. */
    List<String> segmentsAtStart = List.of();

    /** See {@link Environment#queueMap}. */
    Consumer<Map<String, Settings>> queueMap = changes -> {};

    /** Whether the data directory has been opened before. */
    private boolean startedBefore;

    boolean paused;
    /** Whether the member has stopped permanently. */
    boolean stopped;

    /** The time until which the Raft thread is blocked on the disk. */
    long blockedUntil;
    /** The time at which background disk tasks can resume. */
    long diskBusyUntil;

    boolean dirty;
    /** The index up to which committed entries have been compared with those of the other members. */
    long compared;
    /** The last index at which the state was compared. */
    long comparedState;

    /** The time at which a snapshot from another member last replaced the log. */
    long installedAt = -1;

    double clockRate = 1;
    /** How far the wall clock is ahead of the true time, in milliseconds. */
    long wallClockOffset;

    /** How often the core has ticked. */
    long ticks;

    /** How often a sleep has ended by itself. */
    long wakeUps;

    private long tickedAt;
    private long batchAt;
    private long prolongedNanos;
    private boolean tickNeeded;
    private long clock;
    private long clockAt;
    private @Nullable DataDirectory directory;
    private SegmentedLog log;
    private @Nullable ReplicaFacade facade;
    private boolean slowDisk;

    SimulatedMember(SimulatedNodes nodes, int slot, String name, Begin begin) {
        this.nodes = nodes;
        this.slot = slot;
        this.name = name;
        this.address = SimulatedNodes.address(slot);
        this.begin = begin;
        this.disk = nodes.newDisk.get();
        this.clock = slot * 1_000_000_007L;
    }

    UUID incarnation() {
        return core.env.self().incarnation();
    }

    /** Returns the interface through which the runtime uses the core. */
    ReplicaFacade facade() {
        if (facade == null || facade.core != core) {
            facade = new ReplicaFacade(core);
        }
        return facade;
    }

    boolean leads() {
        return up && core.consensus.leader() != null && core.consensus.leader().equals(incarnation());
    }

    /** Returns whether the disk or the log has failed, so that nothing can be read. */
    boolean isOff() {
        return disk.isOff() || core.log.failure() != null;
    }

    /** Returns the body, or null if it is unreadable. Only {@link #mayLackBodies} can explain that. */
    @Nullable
    MessageBody readBody(long bodyQueue, long number) {
        try {
            byte[] stored = isOff() ? null : core.log.body(bodyQueue, number);
            return stored == null ? null : MessageCodec.decode(stored);
        } catch (LogException | SimulatedDisk.PowerCut | OutOfMemoryError failure) { // a read may record damage
            nodes.log(() -> name + " cannot read a body: " + failure);
            return null;
        }
    }

    /** Returns whether an injected fault can explain an unreadable body. */
    boolean mayLackBodies() {
        return isOff() || (nodes.oracle != null && nodes.oracle.hadDiskFault(this));
    }

    /** See {@link CustodyLedger#damageRecordedSince}. */
    @Nullable
    Long damageRecordedAt() {
        return nodes.oracle == null ? null : nodes.oracle.custody.damageRecordedSince(this);
    }

    /** Returns whether a fault explains why the body of a take is unreadable, and lets the oracle judge the loss. */
    boolean explainsLostTake(@Nullable Long damageRecordedAt) {
        if (!isOff() && mayLackBodies()) {
            nodes.oracle.onTakeLost(this, damageRecordedAt);
        }
        return mayLackBodies();
    }

    /** Returns whether the body is as expected, or unreadable for an injected reason. */
    boolean hasBody(long bodyQueue, long number, Predicate<MessageBody> expected) {
        MessageBody body = readBody(bodyQueue, number);
        return body == null ? mayLackBodies() : expected.test(body);
    }

    long now() {
        clock += (long) ((nodes.now - clockAt) * clockRate);
        clockAt = nodes.now;
        return clock;
    }

    /** Returns the same clock as {@link #now} without updating it, for readers of this member's status. */
    private long nanoTime() {
        atStep.accept(BatchStep.READ_MONOTONIC_CLOCK);
        return nodes.statusAges ? clock + (long) ((nodes.now - clockAt) * clockRate) : clock;
    }

    private long wallMillis() {
        atStep.accept(BatchStep.READ_WALL_CLOCK);
        return now() / SimulatedNodes.MILLI + wallClockOffset;
    }

    private final class Connections implements PeerNetwork {
        @Override
        public void send(String to, PeerMessage.Envelope message) {
            atStep.accept(BatchStep.SEND);
            if (sendsReports || !(message.message() instanceof PeerMessage.MemberReport)) {
                nodes.send(SimulatedMember.this, to, message);
            }
        }

        /** Every host name stands for all running members, as that of a headless service does. */
        @Override
        public List<String> resolve(String raftAddress) {
            return nodes.members.stream().filter(m -> m.up).map(m -> m.address).toList();
        }

        @Override
        public int formatLevel(String raftAddress) {
            for (SimulatedMember other : nodes.members) {
                if (other.address.equals(raftAddress)) {
                    return other.formatLevel;
                }
            }
            return CommandCodec.LEVEL;
        }
    }

    /** Samples the clocks and then runs the step, as the Raft thread does. */
    private void step(BatchStep step, Runnable action) {
        core.sampleClocks();
        atStep.accept(step);
        action.run();
    }

    /** Runs a task of the Raft thread. */
    void task(Runnable task) {
        step(BatchStep.TASK, task);
    }

    private Set<String> formerAddresses() {
        Configuration stored = StoredConfiguration.newest(log);
        return stored == null ? Set.of() : new MembersList(begin).formerAddresses(stored, address, Set.of());
    }

    void start() {
        Supplier<UUID> uuids = startedBefore && !nodes.uniqueSessions ? () -> new UUID(0, 0) : nodes::uuid;
        directory = DataDirectory.open(disk, name, nodes.identityByName ? () -> new UUID(0xB0B, slot) : uuids);
        try {
            log = directory.openLog(nodes.logOptions.withFsync(nodes.fsync), this::body, diskTasks::add);
        } catch (CorruptLogException damage) {
            if (nodes.promises == null || !LeaderSearch.isPossible(directory.identity(), begin)) {
                throw damage;
            }
            nodes.log(() -> name + " looks for a leader: " + damage.finding());
            search = new LeaderSearch(directory.identity(), address, begin, nodes.options, nodes.uuid(), now());
            return;
        }
        core = new ReplicaCore(new Environment(
                new LocalNode(
                        directory.identity(),
                        "./" + name,
                        address,
                        httpAddress,
                        LeaderSearch.begin(begin, directory.rejoinMarker()),
                        null,
                        directory::adoptCluster,
                        formerAddresses(),
                        null,
                        voters),
                nodes.options.startedAt(Instant.ofEpochMilli(nodes.now / SimulatedNodes.MILLI + wallClockOffset)),
                nodes.engines.onStart(slot).newFactory(name),
                log,
                new Connections(),
                Runnable::run,
                diskTasks::add,
                nodes.asyncFsync ? this::force : Runnable::run,
                encodings::add,
                raftTasks::add,
                raftTasks::add,
                new SplittableRandom(nodes.random.nextLong()),
                uuids,
                this::nanoTime,
                this::wallMillis,
                this,
                changes -> queueMap.accept(changes),
                new HeapBudget(heapBytes)));
        up = true;
        startedAt = nodes.now;
        segmentsAtStart = disk.names().stream() // a listing could meet an injected fault
                .filter(file -> file.startsWith("log-") && file.endsWith(".seg"))
                .toList();
        startedBefore = true;
        paused = false;
        compared = log.snapshotIndex();
        comparedState = 0;
        nodes.log(() -> name + " starts as " + brief() + ", epoch "
                + directory.identity().epoch());
        core.start();
        dirty = true;
    }

    /** Continues the search of a damaged member. At its end the member starts again, as under a supervisor. */
    void continueSearch() {
        if (!search.isOver(now())) {
            search.ask(new Connections()::resolve, (to, hello) -> nodes.send(this, to, hello));
            return;
        }
        try {
            if (search.leaderAddress() != null) {
                directory.beginRejoin(search.leaderAddress(), address);
            }
        } catch (NoSpaceException full) {
            nodes.log(() -> name + " does not start: " + full.getMessage());
        }
        search = null;
        directory.close();
        nodes.start(this);
    }

    private ByteSource.Range body(ByteSource batch, int slot) {
        if (noMemoryForBodies) {
            throw new OutOfMemoryError("Java heap space");
        }
        return CommandCodec.locate(batch, slot);
    }

    /** Describes the member for the message of a violation. */
    String describe() {
        String space = disk.usableBytes() > Integer.MAX_VALUE ? "" : ", " + disk.usableBytes() + " bytes free";
        String files =
                nodes.oracle == null ? "" : nodes.oracle.custody.view(this).describe();
        if (!up) {
            return name + (search == null ? " is down" : " looks for a leader") + space + files;
        }
        Configuration members = core.consensus.configuration();
        return name + " " + core.consensus.role() + "@" + core.consensus.term() + (paused ? ", paused" : "")
                + (slowDisk ? ", slow disk" : isSlow() ? ", slow link" : "") + ", commit "
                + core.consensus.commitIndex() + ", last " + log.lastIndex()
                + ", voters "
                + (members == null
                        ? null
                        : members.voters().stream().map(Member::id).toList())
                + (core.consensus.configurationCommitted() ? "" : " pending") + space + files
                + (nodes.admission ? ", " + facade().status().status().notReady() : "");
    }

    String brief() {
        return Long.toString(directory.identity().incarnation().getLeastSignificantBits());
    }

    /** Closes the transfers, the clock and the log as a running replica does, also after a failure. */
    void close() {
        nodes.log(() -> name + " closes");
        try (var lock = directory;
                var files = log) {
            facade().closeTransfers();
            List.copyOf(diskTasks).forEach(this::runWhileClosing);
            facade().saveClock();
        } catch (LogException | OutOfMemoryError failure) {
            nodes.log(() -> name + " fails while it closes: " + failure);
        }
    }

    private void runWhileClosing(Runnable diskTask) {
        try {
            diskTask.run();
        } catch (LogException | OutOfMemoryError failure) { // its executor goes on with the next task
            nodes.log(() -> name + " fails in a disk task while it closes: " + failure);
        }
    }

    /** Kills the process. With {@code powerCut}, a random subset of the unsynced writes is lost too. */
    void crash(boolean powerCut) {
        nodes.log(() -> name + (powerCut ? " loses power" : " is killed"));
        up = false;
        search = null;
        shutdown = null;
        dirty = false;
        raftTasks.clear();
        diskTasks.clear();
        encodings.clear();
        force = null;
        disk = powerCut ? disk.crash(i -> nodes.random.nextBoolean()) : disk.restarted();
    }

    /** Crashes the member and discards its data directory. */
    void wipe() {
        crash(true);
        startedBefore = false;
        stopped = false;
        disk = nodes.newDisk.get();
        setFsyncLatency(0);
        blockedUntil = nodes.now;
        nodes.log(() -> name + " lost its directory");
    }

    void receive(PeerMessage.Envelope e) {
        nodes.log(() -> name + " gets " + SimulatedNodes.brief(e.message()) + " of " + e.senderId());
        if (nodes.oracle != null) {
            nodes.oracle.onReceive(this, e);
        }
        task(() -> core.receive(e));
        dirty = true;
    }

    void flush() {
        do {
            while (!raftTasks.isEmpty()) {
                task(raftTasks.remove());
                tickNeeded = true;
                dirty = true;
            }
            if (dirty) {
                dirty = false;
                do {
                    step(BatchStep.END_OF_BATCH, core::endOfBatch);
                } while (core.hasBacklog());
                blockedUntil = nodes.now + disk.drainFsyncNanos();
                nodes.compare(this);
            }
            // Sometimes the fsync is still in progress when the next messages arrive.
        } while (nodes.random.nextInt(4) > 0 && endForce());
    }

    /** Also delays the next background fsync and disk task, which would otherwise complete before they incur the latency. */
    void setFsyncLatency(long nanos) {
        disk.fsyncLatency(() -> nanos);
        slowDisk = nanos > 0;
        forceNanos = nanos;
        forcedAt = nodes.now + nanos;
        diskBusyUntil = nodes.now + nanos;
    }

    boolean hasSlowDisk() {
        return slowDisk;
    }

    /** Whether its disk or its link is slow. */
    boolean isSlow() {
        return slowDisk || nodes.network.inboundBytesPerSecond[slot] > 0;
    }

    /** Schedules an fsync that takes as long as the previous one. */
    private void force(Runnable task) {
        force = task;
        forcedAt = nodes.now + forceNanos;
    }

    private boolean endForce() {
        Runnable pending = force;
        if (pending == null || nodes.now < forcedAt) {
            return false;
        }
        force = null;
        pending.run();
        forceNanos = disk.drainFsyncNanos();
        return true;
    }

    void submit(Command command, CompletableFuture<Result> caller, long timeoutNanos) {
        submit(command, caller, late -> {}, timeoutNanos);
    }

    void submit(Command command, CompletableFuture<Result> caller, Consumer<Result> late, long timeoutNanos) {
        if (nodes.admission) {
            admit(new Submission(
                    command, Growth.of(command, facade()::queueStats), caller, late, now() + timeoutNanos, now()));
        } else {
            Submission call = new Submission(command, caller, late, now() + timeoutNanos, now());
            if (core.calls.admit(call)) {
                core.session.add(call);
            }
        }
        dirty = true;
    }

    private void admit(Submission call) {
        RaftQueueException rejection = facade().rejection(true);
        if (rejection != null) {
            call.caller.completeExceptionally(rejection);
        } else if (core.calls.admit(call)) {
            facade().submit(call);
        }
    }

    /** Submits as another thread would while the Raft thread is in the middle of a batch. */
    void submitInNextBatch(Command command, CompletableFuture<Result> caller, long timeoutNanos) {
        raftTasks.add(() -> submit(command, caller, timeoutNanos));
    }

    void read(CompletableFuture<Void> caller, long timeoutNanos) {
        OpenCall<Void> call = OpenCall.read(caller, now() + timeoutNanos, now());
        if (core.calls.admit(call)) {
            core.reads.add(call);
        }
        dirty = true;
    }

    CompletableFuture<Void> read(long timeoutNanos) {
        var caller = new CompletableFuture<Void>();
        read(caller, timeoutNanos);
        return caller;
    }

    /** Asks for a join or a removal. */
    CompletableFuture<JoinOutcome> requestChange(Admin.Kind kind, String id, String raftAddress, long timeoutNanos) {
        var outcome = new CompletableFuture<JoinOutcome>();
        core.membership.requests().add(kind, id, raftAddress, false, outcome, now() + timeoutNanos, now());
        return outcome;
    }

    /** Publishes the status, and returns it. */
    NodeStatus status() {
        var published = new PublishedStatus(new CoreStatusSource(core));
        published.publish(now(), true);
        return published.status();
    }

    void tick() {
        core.calls.tick(now(), this::describeNode);
        if (nodes.membersSleep && sleepsOn()) {
            return;
        }
        step(BatchStep.TICK, core::tick);
        ticks++;
        tickedAt = core.now();
        tickNeeded = false;
        nodes.onTick.accept(this);
        if (nodes.promises != null) {
            nodes.promises.onTick(this);
        }
        dirty = true;
        flush();
    }

    /** The Raft thread ticks after a local task, in a batch that is 10 ms later than the last tick, and after its sleep. */
    private boolean sleepsOn() {
        if (tickNeeded || !raftTasks.isEmpty() || batchAt - tickedAt >= 10 * SimulatedNodes.MILLI) {
            return false;
        }
        if (now() - core.now() < (prolongedNanos > 0 ? prolongedNanos : core.sleepNanos())) {
            return true;
        }
        wakeUps++;
        boolean slept = now() - core.now() > 10 * SimulatedNodes.MILLI && !dirty;
        prolongedNanos = slept && core.sampleClocks().stall() == ClockSample.Stall.NONE ? core.prolongSleep() : 0;
        return prolongedNanos > 0;
    }

    boolean hasQueuedWork() {
        return !raftTasks.isEmpty() || !diskTasks.isEmpty() || !encodings.isEmpty();
    }

    boolean hasDiskWork() {
        return !encodings.isEmpty()
                || (force != null && nodes.now >= forcedAt)
                || (!diskTasks.isEmpty() && nodes.now >= diskBusyUntil);
    }

    void diskWork() {
        endForce();
        if (!encodings.isEmpty()) {
            encodings.remove().run();
        }
        if (!diskTasks.isEmpty() && nodes.now >= diskBusyUntil) {
            try {
                diskTasks.remove().run();
            } catch (OutOfMemoryError e) {
                nodes.log(() -> name + " runs out of memory in a disk task");
            }
            diskBusyUntil = nodes.now + disk.drainFsyncNanos();
            dirty = true;
        }
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        nodes.log(() -> name + " becomes " + to + " in term " + term);
        if (to == Role.LEADER) {
            nodes.elected(this, term);
        }
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        if (!nodes.sessions) {
            raftTasks.add(() -> core.session.onFenced(core.session.epoch(), now()));
        }
    }

    @Override
    public void queuesChanged() {
        queueChanges++;
    }

    @Override
    public void messagesAvailable(String queue) {
        arrivals.accept(queue);
    }

    @Override
    public void batchEnded(long now) {
        batchAt = now;
        prolongedNanos = 0;
        if (nodes.admission) {
            facade().publishStatus(now, false);
        }
        afterBatch.accept(now);
    }

    @Override
    public void membersChanged() {
        nodes.log(() -> name + " has members " + core.consensus.configuration());
        if (facade != null && facade.core == core) { // somebody reads the status of this run
            facade.publishStatus(now(), true);
        }
        if (nodes.oracle != null) {
            nodes.oracle.members.onMembersChanged(this);
        }
    }
}
