package io.raftqueue.internal.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Role;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.log.DataDirectory;
import io.raftqueue.internal.log.LogOptions;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.membership.LocalNode;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import io.raftqueue.internal.replica.call.OpenCall;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One member of a {@link SimulatedNodes}: the real core, state, sessions and log, on a simulated disk, with a clock that
 * drifts. What the product runs on other threads waits in queues here until the schedule runs it.
 */
final class SimulatedMember extends SilentEvents {
    static final LogOptions SMALL_LOG = LogOptions.defaults()
            .withSegmentBytes(4096)
            .withTailCacheBytes(2048)
            .withRetainedBytes(8192) // little, so that snapshots are needed often
            .withWatermark(0, 0);

    final SimulatedNodes nodes;
    final int slot;
    String name;
    String address;
    Begin begin;
    final ArrayDeque<Runnable> raftTasks = new ArrayDeque<>();
    final ArrayDeque<Runnable> diskTasks = new ArrayDeque<>();
    /** States to encode for a snapshot. */
    final ArrayDeque<Runnable> encodings = new ArrayDeque<>();
    /** The force of the log that is under way. */
    private @Nullable Runnable force;

    private long forcedAt;
    private long forceTakes;
    SimulatedDisk disk = new SimulatedDisk();
    ReplicaCore core;
    /** Told of queues that messages came into. */
    Consumer<String> arrivals = queue -> {};

    /** Whoever reads a message's body from the log lacks the memory for it. */
    boolean noMemoryForBodies;

    /** Called before each step of the raft thread; it stalls that thread by letting time pass. */
    Consumer<BatchStep> atStep = step -> {};

    boolean up;
    /** Its directory was opened before. */
    private boolean begun;

    boolean paused;
    /** For good. */
    boolean stopped;

    /** Its raft thread waits for the disk until then. */
    long heldUntil;
    /** Its disk work off that thread goes on then. */
    long diskBusyUntil;

    boolean dirty;
    /** What is committed here was compared with the others up to this index. */
    long compared;
    /** The state at this index was compared. */
    long comparedState;

    /** When a snapshot of another member took the place of its log. */
    long installedAt = -1;

    double clockRate = 1;
    /** How far its wall clock is ahead of the right time, in milliseconds. */
    long wallError;

    private long clock;
    private long clockAt;
    private @Nullable DataDirectory directory;
    private SegmentedLog log;

    SimulatedMember(SimulatedNodes nodes, int slot, String name, Begin begin) {
        this.nodes = nodes;
        this.slot = slot;
        this.name = name;
        this.address = SimulatedNodes.address(slot);
        this.begin = begin;
        this.clock = slot * 1_000_000_007L;
    }

    UUID incarnation() {
        return core.world.self().incarnation();
    }

    boolean leads() {
        return up && core.consensus.leader() != null && core.consensus.leader().equals(incarnation());
    }

    /** Whether nothing can be read there any more. */
    boolean isOff() {
        return disk.isOff() || core.log.failure() != null;
    }

    long now() {
        clock += (long) ((nodes.now - clockAt) * clockRate);
        clockAt = nodes.now;
        return clock;
    }

    /** The same clock, for whoever reads what this member shows. */
    private long nanoTime() {
        atStep.accept(BatchStep.READ_MONOTONIC_CLOCK);
        return nodes.statusAges ? clock + (long) ((nodes.now - clockAt) * clockRate) : clock;
    }

    private long wallMillis() {
        atStep.accept(BatchStep.READ_WALL_CLOCK);
        return now() / SimulatedNodes.MILLI + wallError;
    }

    private void send(String to, PeerMessage.Envelope message) {
        atStep.accept(BatchStep.SEND);
        nodes.send(this, to, message);
    }

    /** Samples the clocks and then takes the step, as the raft thread does. */
    private void step(BatchStep step, Runnable action) {
        core.sampleClocks();
        atStep.accept(step);
        action.run();
    }

    /** Runs a task of the raft thread. */
    void task(Runnable task) {
        step(BatchStep.TASK, task);
    }

    void start() {
        Supplier<UUID> uuids = begun && !nodes.livesDiffer ? () -> new UUID(0, 0) : nodes::uuid;
        directory = DataDirectory.open(disk, name, nodes.identityByName ? () -> new UUID(0xB0B, slot) : uuids);
        log = directory.openLog(nodes.logOptions.withFsync(nodes.forces), this::body, diskTasks::add);
        core = new ReplicaCore(
                new Environment(
                        new LocalNode(directory.identity(), "./" + name, address, "", begin, directory::adoptCluster),
                        nodes.options.startedAt(Instant.ofEpochMilli(nodes.now / SimulatedNodes.MILLI + wallError)),
                        log,
                        this::send,
                        Runnable::run,
                        diskTasks::add,
                        nodes.forcesApart ? this::force : Runnable::run,
                        encodings::add,
                        raftTasks::add,
                        new SplittableRandom(nodes.random.nextLong()),
                        uuids,
                        this::nanoTime,
                        this::wallMillis,
                        this,
                        new HeapBudget(1L << 40)),
                nodes.rulebook);
        up = true;
        begun = true;
        paused = false;
        compared = log.snapshotIndex();
        comparedState = 0;
        nodes.log(() -> name + " starts as " + brief() + ", epoch "
                + directory.identity().epoch());
        core.start();
        dirty = true;
    }

    private byte[] body(byte[] batch, int slot) {
        if (noMemoryForBodies) {
            throw new OutOfMemoryError("Java heap space");
        }
        return CommandCodec.message(batch, slot);
    }

    String brief() {
        return Long.toString(directory.identity().incarnation().getLeastSignificantBits());
    }

    /** The process ends; with {@code powerCut}, so does the machine: of what was not forced a random part is gone. */
    void crash(boolean powerCut) {
        nodes.log(() -> name + (powerCut ? " loses power" : " is killed"));
        up = false;
        dirty = false;
        raftTasks.clear();
        diskTasks.clear();
        encodings.clear();
        force = null;
        disk = powerCut ? disk.crash(i -> nodes.random.nextBoolean()) : disk.restarted();
    }

    /** Its directory is lost. */
    void wipe() {
        crash(true);
        begun = false;
        stopped = false;
        disk = new SimulatedDisk();
        nodes.log(() -> name + " lost its directory");
    }

    void receive(PeerMessage.Envelope e) {
        nodes.log(() -> name + " gets " + SimulatedNodes.brief(e.message()) + " of " + e.senderId());
        task(() -> core.receive(e));
        dirty = true;
    }

    void flush() {
        do {
            while (!raftTasks.isEmpty()) {
                task(raftTasks.remove());
                dirty = true;
            }
            if (dirty) {
                dirty = false;
                do {
                    step(BatchStep.END_OF_BATCH, core::endOfBatch);
                } while (core.behind());
                heldUntil = nodes.now + disk.waited();
                nodes.compare(this);
            }
            // Now and then it is still under way when the next messages come.
        } while (nodes.random.nextInt(4) > 0 && endForce());
    }

    /** The disk takes as long for this force as it took for the one before. */
    private void force(Runnable task) {
        force = task;
        forcedAt = nodes.now + forceTakes;
    }

    private boolean endForce() {
        Runnable ending = force;
        if (ending == null || nodes.now < forcedAt) {
            return false;
        }
        force = null;
        ending.run();
        forceTakes = disk.waited();
        return true;
    }

    void submit(Command command, CompletableFuture<Result> caller, long patienceNanos) {
        submit(command, caller, late -> {}, patienceNanos);
    }

    void submit(Command command, CompletableFuture<Result> caller, Consumer<Result> late, long patienceNanos) {
        Submission call = new Submission(command, caller, late, now() + patienceNanos, now());
        if (core.calls.enter(call)) {
            core.session.add(call);
        }
        dirty = true;
    }

    /** As another thread does while the raft thread is within a batch. */
    void submitInNextBatch(Command command, CompletableFuture<Result> caller, long timeoutNanos) {
        raftTasks.add(() -> submit(command, caller, timeoutNanos));
    }

    void read(CompletableFuture<Void> caller, long patienceNanos) {
        OpenCall<Void> call = OpenCall.read(caller, now() + patienceNanos, now());
        if (core.calls.enter(call)) {
            core.reads.add(call);
        }
        dirty = true;
    }

    void tick() {
        core.calls.tick(now(), this::situation);
        step(BatchStep.TICK, core::tick);
        nodes.interferes.accept(this);
        dirty = true;
        flush();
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
                nodes.log(() -> name + " lacks memory for disk work");
            }
            diskBusyUntil = nodes.now + disk.waited();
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
            raftTasks.add(() -> core.session.fenced(core.session.epoch(), now()));
        }
    }

    @Override
    public void arrived(String queue) {
        arrivals.accept(queue);
    }

    @Override
    public void membersChanged() {
        nodes.log(() -> name + " has members " + core.consensus.configuration());
    }
}
