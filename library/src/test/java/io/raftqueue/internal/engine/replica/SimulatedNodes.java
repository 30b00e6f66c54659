package io.raftqueue.internal.engine.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.consensus.EngineAssignment;
import io.raftqueue.internal.engine.consensus.Envelope;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.consensus.SimulatedEngine;
import io.raftqueue.internal.engine.log.CorruptLogException;
import io.raftqueue.internal.engine.log.LogFailedException;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.WrongDirectoryException;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.Markers;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.MessageBody;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A single-threaded cluster of real cores, with its network and clients. It advances only through its methods. */
final class SimulatedNodes {
    static final int SLOTS = 7;
    /** The DNS name that stands for all running members. */
    static final String SERVICE = "service:3001";

    static final long MILLI = 1_000_000L;
    static final ConsensusOptions OPTIONS = new ConsensusOptions(
            Duration.ofMillis(1000),
            Duration.ofMillis(2000),
            Duration.ofMillis(200),
            Duration.ofMillis(2000),
            Duration.ofMillis(60),
            8,
            2048,
            600,
            1000,
            0);

    final NodeRandom random;
    final List<SimulatedMember> members = new ArrayList<>();
    final CommittedHistory committed = new CommittedHistory(this);
    final NodeClients clients = new NodeClients(this);
    /** The clients of the other queues, or null if there are none. */
    @Nullable
    LoadClients loadClients;

    final List<SimulatedWorkers> workers = new ArrayList<>();

    /** Checks that no member forgets. Without it, a start that finds damage is a violation. */
    @Nullable
    Promises promises;
    /** Set by a {@link NodeSchedule}. */
    @Nullable
    NodeOracle oracle;

    /**
     * Whether members publish their status, and calls pass admission control, which depends on it. Without that, a scenario
     * can overfill a member.
     */
    boolean admission;

    Supplier<SimulatedDisk> newDisk = SimulatedDisk::new;

    final List<String> violations = new ArrayList<>();
    final List<String> trace = new ArrayList<>();
    final SimulatedNetwork network;
    boolean tracing;
    ConsensusOptions options = OPTIONS;
    LogOptions logOptions = SimulatedMember.SMALL_LOG;
    /**
     * Whether idle members skip ticks, as the Raft thread does. Random schedules tick at every step, because most of their
     * steps are as long as a sleep.
     */
    boolean membersSleep;

    /** Mutant switch: if false, writes are acknowledged before they are durable. */
    boolean fsync = true;
    /** Mutant switch: if false, commands that are resent after a failover are not deduplicated. */
    boolean sessions = true;
    /** Mutant switch: if true, a wiped member comes back with its old incarnation. */
    boolean identityByName;
    /** Mutant switch: if false, a restored directory reuses the sessions of its earlier run. */
    boolean uniqueSessions = true;
    /** Mutant hook that corrupts the history passed to the checkers. */
    UnaryOperator<List<NodeClients.TakenMessage>> historyMutation = UnaryOperator.identity();

    /** Mutant switch: if false, a slow fsync blocks the Raft thread. */
    boolean asyncFsync = true;
    /** Mutant switch: if false, members respond to their own read requests instead of sending them to the leader. */
    boolean forwardsReads = true;
    /** Mutant switch: if false, a stalled member keeps reporting its last status as current. */
    boolean statusAges = true;
    /** Called on each tick of a member. */
    Consumer<SimulatedMember> onTick = m -> {};
    /** Intercepts each message that is sent. Returning null drops it. */
    UnaryOperator<PeerMessage.@Nullable Envelope> interceptor = UnaryOperator.identity();

    EngineAssignment engines = SimulatedEngine.DIRECT;
    /** Whether wiped members may temporarily form a separate cluster. Only members of the first cluster are checked. */
    boolean allowsSecondCluster;

    private @Nullable UUID firstCluster;
    /**
     * Whether a member that stops on a broken internal invariant is tolerated, so that the checks continue with the
     * others.
     */
    boolean toleratesStops;
    /** The internal invariant failures that made members stop. */
    final List<String> stops = new ArrayList<>();

    /** What has happened: {@link CoverageEvent}s, the events of the workloads, faults, interruptions and excuses. */
    final Set<Object> coverage = new HashSet<>();

    long now;
    private final Map<Long, UUID> leaderOfTerm = new HashMap<>();
    private long nextUuid = 1;
    private int nextMarker;
    private long supervisedAt;

    SimulatedNodes(long seed) {
        this(seed, SLOTS);
    }

    /** @param slots how many members can ever be created */
    SimulatedNodes(long seed, int slots) {
        network = new SimulatedNetwork(this, slots);
        random = new NodeRandom(seed);
    }

    static boolean isRunning(SimulatedMember m) {
        return m.up && !m.paused && m.nodes.now >= m.blockedUntil;
    }

    static String address(int slot) {
        return "host" + slot + ":3001";
    }

    UUID uuid() {
        return new UUID(0xA11, nextUuid++);
    }

    /** Returns a send time by which a body can be found on any disk. */
    long newMarker() {
        return Markers.sendTime(nextMarker++);
    }

    /** Returns a copy of the body with a new marker. */
    MessageBody marked(MessageBody body) {
        return new MessageBody(body.payload(), body.contentType(), body.headers(), newMarker(), body.key());
    }

    void bootstrap(int voters) {
        List<String> fixed = IntStream.range(0, voters)
                .mapToObj(i -> "node" + i + "=" + address(i))
                .toList();
        for (int i = 0; i < voters; i++) {
            members.add(new SimulatedMember(this, i, "node" + i, new Begin.Members(fixed)));
        }
        members.forEach(SimulatedMember::start);
    }

    /** Returns a leader that is serving, or null if there is none. */
    @Nullable
    SimulatedMember servingLeader() {
        for (SimulatedMember m : members) {
            if (isRunning(m) && m.leads() && m.core.ready()) {
                return m;
            }
        }
        return null;
    }

    /** Returns a random member, which may be down. */
    SimulatedMember any() {
        return members.get(random.nextInt(members.size()));
    }

    /** Starts the member. On a full disk it stays down until it is started again with free space. */
    void start(SimulatedMember m) {
        if (m.stopped || m.search != null) {
            return;
        }
        try {
            m.start();
        } catch (SimulatedDisk.PowerCut cut) {
            crash(m, true);
        } catch (NoSpaceException full) {
            log(() -> m.name + " does not start: " + full.getMessage());
            m.crash(false);
        } catch (OutOfMemoryError e) {
            m.crash(false);
        } catch (RuntimeException e) {
            onStopped(m, e);
        }
        observe(m);
    }

    private void observe(SimulatedMember m) {
        if (oracle != null) {
            oracle.observe(m);
        }
    }

    SimulatedMember join() {
        return join(new Begin.Join(address(random.nextInt(members.size()))));
    }

    SimulatedMember join(Begin begin) {
        int slot = members.size();
        SimulatedMember m = new SimulatedMember(this, slot, "node" + slot, begin);
        members.add(m);
        start(m);
        return m;
    }

    void log(Supplier<String> line) {
        if (tracing) {
            trace.add(now / MILLI + " " + line.get());
        }
    }

    void reportViolation(String violation) {
        if (violations.size() < 10) {
            violations.add(violation);
            log(() -> "WRONG: " + violation);
        }
    }

    static String brief(PeerMessage m) {
        if (m instanceof PeerMessage.Consensus c) {
            String text = c.envelope().message().toString();
            return text.length() > 150 ? text.substring(0, 150) : text;
        }
        return m instanceof PeerMessage.Forward f
                ? "Forward[" + f.epoch() + "/" + f.serial() + "]"
                : m.getClass().getSimpleName();
    }

    private boolean isOfFirstCluster(SimulatedMember m) {
        UUID cluster = m.core.membership.cluster().id();
        firstCluster = firstCluster == null ? cluster : firstCluster;
        return !allowsSecondCluster || cluster == null || cluster.equals(firstCluster);
    }

    /** Checks the entries that the member has committed since the last call. */
    void compare(SimulatedMember m) {
        if (isOfFirstCluster(m)) {
            committed.compare(m);
        }
    }

    /** Resets the checks after old backups are restored: committed entries may be gone and terms may repeat. */
    void restored() {
        committed.end();
        leaderOfTerm.clear();
    }

    /** Checks Election Safety and Leader Completeness. */
    void elected(SimulatedMember m, long term) {
        engines.onElected(m.slot);
        if (oracle != null) {
            oracle.members.onElected(m);
        }
        if (!isOfFirstCluster(m)) {
            return;
        }
        UUID other = leaderOfTerm.putIfAbsent(term, m.incarnation());
        if (other != null) {
            reportViolation("election safety: " + m.name + " leads term " + term + ", and so does " + other);
        }
        int size = committed.size();
        long termInLog = size == 0 || committed.termAt(size) >= term ? -1 : m.core.log.termAt(size);
        if (size > 0
                && committed.termAt(size) < term
                && (m.core.log.lastIndex() < size || (termInLog != -1 && termInLog != committed.termAt(size)))) {
            reportViolation("leader completeness: " + m.name + " leads term " + term + " without entry " + size
                    + ", which is committed");
        }
        for (SimulatedMember o : members) {
            if (o.up
                    && o.core.log.lastIndex() > Math.max(1, committed.size())
                    && o.core.log.termAt(o.core.log.lastIndex()) < term) {
                coverage.add(CoverageEvent.TAIL_AT_ELECTION);
                return;
            }
        }
    }

    void send(SimulatedMember from, String to, PeerMessage.Envelope message) {
        log(() -> from.name + " -> " + to + " " + brief(message.message()));
        if (promises != null) {
            promises.onSend(from, message.message());
        }
        if (oracle != null) {
            oracle.onSend(from, message.message());
        }
        if (!forwardsReads
                && message.message() instanceof PeerMessage.Consensus c
                && c.envelope().message() instanceof ReadRequest request) {
            from.raftTasks.add(() -> respondLocally(from, to, c.envelope(), request));
            return;
        }
        String address = to.equals(SERVICE) && oracle != null ? anyInstance() : to;
        for (SimulatedMember m : members) {
            if (m.address.equals(address) && !m.retired) {
                PeerMessage.Envelope carried = interceptor.apply(message);
                if (carried != null && m.search != null && !network.isCut(from.slot, m.slot)) {
                    m.search.receive(carried, m.now());
                } else if (carried != null) {
                    network.send(from.slot, m.slot, carried);
                }
                return;
            }
        }
    }

    /** A connection to the name of all instances reaches one of them, and the next one may reach another. */
    private String anyInstance() {
        return members.get((int) (now / (3_000 * MILLI) % members.size())).address;
    }

    private static void respondLocally(
            SimulatedMember m, String leader, Envelope requestEnvelope, ReadRequest request) {
        Envelope response = new Envelope(
                requestEnvelope.clusterId(),
                requestEnvelope.to(),
                requestEnvelope.from(),
                new ReadResponse(request.term(), request.readId(), m.core.consensus.commitIndex()));
        m.receive(new PeerMessage.Envelope(
                requestEnvelope.clusterId(),
                requestEnvelope.to(),
                "itself",
                leader,
                requestEnvelope.from(),
                new PeerMessage.Consensus(response)));
    }

    /** From now on, each message that is sent is replaced by the result of the function. */
    void rewriteMessages(Function<PeerMessage.Envelope, PeerMessage> rewrite) {
        interceptor = e -> new PeerMessage.Envelope(
                e.clusterId(), e.sender(), e.senderId(), e.senderAddress(), e.target(), rewrite.apply(e));
    }

    /** Silently drops all traffic to and from the member. */
    void isolate(SimulatedMember m) {
        for (SimulatedMember o : members) {
            if (o != m) {
                network.cut(m.slot, o.slot);
                network.cut(o.slot, m.slot);
            }
        }
    }

    // Runs an action of a member, and crashes the member if the power fails during it.

    void run(SimulatedMember m, Runnable action) {
        try {
            action.run();
            if (m.up) {
                Throwable failure = m.core.log.failure(); // possibly from a background task whose result is never read
                if (failure != null) {
                    throw new LogFailedException(m.name + " stops", failure);
                }
            }
        } catch (SimulatedDisk.PowerCut cut) {
            coverage.add(CoverageEvent.POWER_CUT_IN_A_WRITE);
            crash(m, true);
        } catch (OutOfMemoryError e) {
            log(() -> m.name + " runs out of memory");
            close(m);
        } catch (RuntimeException e) {
            onStopped(m, e);
        }
        observe(m);
    }

    /**
     * Handles a member that stopped itself. A broken internal invariant is a violation, though not one found by the
     * checkers. After a disk error the process exits as intended, and the page cache keeps writes that the disk may
     * lack.
     */
    private void onStopped(SimulatedMember m, RuntimeException cause) {
        List<Throwable> causes = Stream.iterate((Throwable) cause, Objects::nonNull, Throwable::getCause)
                .toList();
        boolean ioError = causes.stream().anyMatch(each -> "Input/output error".equals(each.getMessage()));
        boolean fullDisk = causes.stream().anyMatch(DiskFullException.class::isInstance);
        if (oracle == null
                ? ioError && cause instanceof LogFailedException
                : ioError || (fullDisk && oracle.mayHaveFailedFsync(m))) {
            log(() -> m.name + " stops on a disk error: " + cause);
            coverage.add(CoverageEvent.DISK_ERROR);
            close(m);
            return;
        }
        boolean unreadable = causes.stream()
                .anyMatch(each -> each instanceof CorruptLogException || each instanceof WrongDirectoryException);
        if (unreadable && oracle != null && oracle.explainsStop(m)) {
            log(() -> m.name + " cannot do without damaged bytes: " + cause + " "
                    + Arrays.toString(cause.getStackTrace()));
            coverage.add(CoverageEvent.STOPPED_ON_DAMAGE);
            close(m);
            return;
        }
        stops.add(m.name + ": " + cause);
        log(() -> m.name + " stops: " + cause + " " + Arrays.toString(cause.getStackTrace()));
        if (toleratesStops) {
            close(m);
            m.stopped = true;
        } else {
            reportViolation("a member stopped: " + m.name + ": " + cause);
        }
    }

    void advance(long millis) {
        now += millis * MILLI;
        for (SimulatedMember m : List.copyOf(members)) {
            if (isRunning(m)) {
                run(m, m::tick);
                continueShutdown(m);
            } else if (m.search != null) {
                run(m, m::continueSearch);
            }
        }
    }

    /** Begins a graceful shutdown, which continues as time passes. */
    void shutDown(SimulatedMember m) {
        if (m.shutdown == null) {
            log(() -> m.name + " begins to shut down");
            m.hasAnnouncedShutdown = true;
            m.shutdown = new SimulatedShutdown(m);
        }
    }

    private void continueShutdown(SimulatedMember m) {
        if (m.shutdown != null) {
            run(
                    m,
                    () -> m.task(() -> {
                        if (m.shutdown.step()) {
                            m.flush();
                            close(m);
                            breakConnections(m);
                        }
                    }));
        }
    }

    /** Ends the process after the member has closed its files, as it does after a failure too. */
    private void close(SimulatedMember m) {
        try {
            if (m.up) {
                abandonCalls(m);
                m.close();
            }
            crash(m, m.disk.isOff());
        } catch (SimulatedDisk.PowerCut cut) {
            crash(m, true);
        }
    }

    /** Lets all clients process their completed calls. */
    void processResults() {
        clients.processResults();
        if (loadClients != null) {
            loadClients.processResults();
        }
        workers.forEach(SimulatedWorkers::processResults);
    }

    private void abandonCalls(SimulatedMember m) {
        clients.abandonCalls(m);
        if (loadClients != null) {
            loadClients.abandonCalls(m);
        }
        workers.forEach(each -> each.abandonCalls(m));
    }

    void crash(SimulatedMember m, boolean powerCut) {
        abandonCalls(m);
        m.crash(powerCut);
        network.dropAllOf(m.slot);
        observe(m);
    }

    /** Ends the process, which breaks its connections. */
    void kill(SimulatedMember m) {
        crash(m, false);
        breakConnections(m);
    }

    /** Reports the loss of the member to all that are running. */
    void breakConnections(SimulatedMember gone) {
        for (SimulatedMember other : members) {
            if (isRunning(other)) {
                run(other, () -> other.task(() -> other.core.peerLost(gone.incarnation())));
            }
        }
    }

    /** Reports the loss of the member to some of those that are running. */
    void breakSomeConnections(SimulatedMember gone) {
        for (SimulatedMember other : members) {
            if (other != gone && isRunning(other) && random.nextBoolean()) {
                coverage.add(CoverageEvent.LINK_BROKE);
                run(other, () -> other.task(() -> other.core.peerLost(gone.incarnation())));
                other.dirty = true;
            }
        }
    }

    /** Starts the members that are down, at most once a second, as a supervisor does. */
    void supervise() {
        if (now - supervisedAt >= 1_000 * MILLI) {
            supervisedAt = now;
            members.stream().filter(m -> !m.up).forEach(this::start);
        }
    }

    String describeMembers() {
        return members.stream()
                .filter(m -> !m.retired)
                .map(m -> "\n  " + m.describe())
                .collect(Collectors.joining());
    }

    void restart(SimulatedMember m) {
        crash(m, false);
        start(m);
    }

    void wipe(SimulatedMember m) {
        abandonCalls(m);
        if (oracle != null) {
            oracle.custody.onWiped(m);
        }
        m.wipe();
        network.dropAllOf(m.slot);
    }
}
