package io.raftqueue.internal.engine.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.SimulatedEngine;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.CommandCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** A single-threaded member with its own simulated disk and no peers. The test supplies all incoming messages. */
public final class IsolatedCore {
    static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    public static final UUID CLUSTER = new UUID(0xC1, 1);
    public static final UUID LEADER = new UUID(0x1EAD, 1);
    public static final UUID SELF = new UUID(0x5E1F, 1);
    static final UUID THIRD = new UUID(3, 3);

    SimulatedDisk disk = new SimulatedDisk();
    final List<PeerMessage> sentMessages = new ArrayList<>();
    /** The recipient of each sent message. */
    final List<UUID> targets = new ArrayList<>();

    private final Queue<Runnable> raftTasks = new ArrayDeque<>();
    private final Queue<Runnable> diskWork = new ArrayDeque<>();
    /** The format level that all peers support. */
    int formatLevel = CommandCodec.LEVEL;

    int segmentBytes = 4096;
    long heapBytes = 1L << 40;

    /** Runs the fsyncs that the Raft thread leaves to another thread. */
    Executor fsyncs = Runnable::run;

    /** The value of that option; 0 for none. */
    int voters;

    Duration bootstrapAfter;

    /** What any host name resolves to. */
    List<String> resolved = List.of();

    /** The address of each sent message. */
    final List<String> addresses = new ArrayList<>();

    /** The addresses of the nodes that use the other transport. */
    Set<String> otherTransport = Set.of();

    /** Whether a cluster on the other transport takes this node for its member. */
    boolean claimed;

    long now = 1;
    long membersChanged;

    /** Starts a node without peers. */
    ReplicaCore start(Begin begin) {
        ReplicaCore core = new ReplicaCore(environment(begin));
        core.start();
        return core;
    }

    public Environment environment(Begin begin) {
        DataDirectory directory = DataDirectory.open(disk, "node02", () -> SELF);
        SegmentedLog log = directory.openLog(
                LogOptions.defaults().withSegmentBytes(segmentBytes).withWatermark(0, 0),
                (b, i) -> new ByteSource.Range(0, b.length()),
                diskWork::add);
        return new Environment(
                new LocalNode(
                        directory.identity(),
                        "./node02",
                        "app2:3001",
                        "",
                        begin,
                        bootstrapAfter,
                        directory::adoptCluster,
                        Set.of(),
                        null,
                        voters),
                ConsensusOptions.defaults(),
                SimulatedEngine.DIRECT.newFactory("node02"),
                log,
                new PeerNetwork() {
                    @Override
                    public void send(String raftAddress, PeerMessage.Envelope sent) {
                        sentMessages.add(sent.message());
                        targets.add(sent.target());
                        addresses.add(raftAddress);
                    }

                    @Override
                    public List<String> resolve(String raftAddress) {
                        return resolved;
                    }

                    @Override
                    public int formatLevel(String raftAddress) {
                        return formatLevel;
                    }

                    @Override
                    public boolean usesOtherTransport(String raftAddress) {
                        return otherTransport.contains(raftAddress);
                    }

                    @Override
                    public boolean pollClaim() {
                        return claimed;
                    }
                },
                Runnable::run,
                diskWork::add,
                fsyncs,
                Runnable::run,
                raftTasks::add,
                raftTasks::add,
                new SplittableRandom(1),
                () -> CLUSTER,
                () -> now,
                () -> now / MILLI,
                new NoOpEvents() {
                    @Override
                    public void membersChanged() {
                        membersChanged++;
                    }
                },
                changes -> {},
                new HeapBudget(heapBytes));
    }

    void advance(ReplicaCore core, int millis) {
        for (int i = 0; i < millis; i += 20) {
            now += 20 * MILLI;
            tick(core);
            endOfBatch(core);
        }
    }

    void tick(ReplicaCore core) {
        core.sampleClocks();
        core.tick();
    }

    void receiveFromLeader(ReplicaCore core, RaftMessage message) {
        receive(core, fromLeader(message));
    }

    static PeerMessage fromLeader(RaftMessage message) {
        return new PeerMessage.Consensus(
                new io.raftqueue.internal.engine.consensus.Envelope(CLUSTER, LEADER, SELF, message));
    }

    /** Delivers entries of the leader's first term, which follow the last one delivered, and commits them. */
    void receiveCommitted(ReplicaCore core, Entry... entries) {
        long previous = entries[0].index() - 1;
        long commit = previous + entries.length;
        receiveFromLeader(core, new AppendRequest(1, previous, Math.min(previous, 1), commit, 0, List.of(entries)));
    }

    void receive(ReplicaCore core, PeerMessage message) {
        receiveFrom(core, LEADER, "node01", "app1:3001", message);
    }

    /** Delivers the message that each member sends every second. */
    void receivePresence(ReplicaCore core, UUID sender, String name, String address) {
        receiveFrom(core, sender, name, address, new PeerMessage.Presence(false));
    }

    void receiveFrom(ReplicaCore core, UUID sender, String name, String address, PeerMessage message) {
        core.sampleClocks();
        core.receive(new PeerMessage.Envelope(CLUSTER, sender, name, address, SELF, message));
        endOfBatch(core);
    }

    /** Lets the connections report a format level, and both peers confirm it with a message. */
    void reportLevel(ReplicaCore core, int level) {
        formatLevel = level;
        advance(core, 20);
        receivePresence(core, LEADER, "node01", "app1:3001");
        receivePresence(core, THIRD, "node03", "app3:3001");
        advance(core, 20);
    }

    /** Runs the pending disk tasks and the Raft thread tasks that they produce. */
    void runDiskTasks() {
        while (!diskWork.isEmpty() || !raftTasks.isEmpty()) {
            (diskWork.isEmpty() ? raftTasks : diskWork).remove().run();
        }
    }

    void endOfBatch(ReplicaCore core) {
        core.sampleClocks();
        core.endOfBatch();
        while (!raftTasks.isEmpty()) {
            raftTasks.remove().run();
        }
    }

    /** Returns a configuration entry with the leader and, optionally, this node as a learner. */
    public static Entry configuration(long index, boolean withSelf) {
        return withSelf
                ? configuration(index, new Member("node02", SELF, "app2:3001", "", false))
                : configuration(index);
    }

    /** Returns a configuration entry with the leader and this node as voters. */
    public static Entry voters(long index) {
        return configuration(index, new Member("node02", SELF, "app2:3001", "", true));
    }

    /** Returns a configuration entry with the leader, this node and a third node as voters. */
    static Entry threeVoters(long index) {
        return configuration(
                index,
                new Member("node02", SELF, "app2:3001", "", true),
                new Member("node03", THIRD, "app3:3001", "", true));
    }

    private static Entry configuration(long index, Member... others) {
        List<Member> members = new ArrayList<>(List.of(new Member("node01", LEADER, "app1:3001", "", true)));
        members.addAll(List.of(others));
        return new Entry(index, 1, true, 0, InternalEntryCodec.encode(new Configuration(CLUSTER, members)));
    }

    NodeStatus status(ReplicaCore core) {
        return publish(core).status();
    }

    /** Publishes the status. The result shows it to other threads, as it ages. */
    PublishedStatus publish(ReplicaCore core) {
        var published = new PublishedStatus(new CoreStatusSource(core));
        published.publish(now, true);
        return published;
    }
}
