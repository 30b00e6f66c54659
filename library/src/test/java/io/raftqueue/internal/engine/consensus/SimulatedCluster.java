package io.raftqueue.internal.engine.consensus;

import io.raftqueue.simulation.FifoChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A whole cluster in one thread. Nothing happens except through its methods, so a scenario controls every step and a
 * schedule is reproducible from its seed.
 */
final class SimulatedCluster {
    static final UUID CLUSTER = new UUID(0xC1, 0x5E);
    static final long MILLI = 1_000_000L;

    final SplittableRandom random;
    final ConsensusOptions options;
    final SimulatedNetwork network = new SimulatedNetwork(this);
    final RaftInvariants checks = new RaftInvariants(this);
    final FifoChecker history = new FifoChecker();
    final List<SimulatedServer> servers = new ArrayList<>();
    final List<String> trace = new ArrayList<>();
    final EngineAssignment engines;
    boolean tracing;
    boolean sessions = true;
    boolean lastInFirstOut;
    boolean forgetsVotes;
    boolean identityByName;
    long now;
    int installs;
    private long clock;
    private long nextIncarnation = 1;
    private long nextRead = 1;
    private int scenarioSerial;
    private final Map<Long, Long> readCalledAt = new HashMap<>();

    SimulatedCluster(long seed, EngineAssignment engine, ConsensusOptions options) {
        this.random = new SplittableRandom(seed);
        this.engines = engine;
        this.options = options;
    }

    /** Small windows and batches, so that short logs fill them. */
    static ConsensusOptions smallOptions() {
        return new ConsensusOptions(
                Duration.ofMillis(1000),
                Duration.ofMillis(2000),
                Duration.ofMillis(200),
                Duration.ofMillis(2000),
                Duration.ofMillis(60),
                6,
                17 * 5,
                17 * 3,
                1000,
                0);
    }

    /** Creates and starts a cluster of voters for a scenario. Their logs contain only the bootstrap entry. */
    static SimulatedCluster of(int voters) {
        return of(voters, SimulatedEngine.DIRECT);
    }

    static SimulatedCluster of(int voters, SimulatedEngine engine) {
        return of(voters, engine, smallOptions());
    }

    static SimulatedCluster of(int voters, SimulatedEngine engine, ConsensusOptions options) {
        SimulatedCluster c = new SimulatedCluster(1, engine, options);
        c.tracing = true;
        c.bootstrap(voters, 0);
        return c;
    }

    void bootstrap(int voters, int learners) {
        for (int i = 0; i < voters + learners; i++) {
            SimulatedServer s = new SimulatedServer(this, i, newIncarnation());
            s.member = i < voters ? s.member : s.member.asLearner();
            servers.add(s);
        }
        Configuration first =
                new Configuration(CLUSTER, servers.stream().map(s -> s.member).toList());
        byte[] payload = InternalEntryCodec.encode(first);
        for (SimulatedServer s : servers) {
            s.storage.saveTermAndVote(1, null);
            s.storage.append(List.of(new Entry(1, 1, true, 0, payload)));
            s.storage.sync();
            s.start();
        }
    }

    /** Adds a server that belongs to no cluster yet. */
    SimulatedServer addServer() {
        SimulatedServer s = new SimulatedServer(this, servers.size(), newIncarnation());
        s.member = s.member.asLearner();
        servers.add(s);
        s.start();
        return s;
    }

    /** Wipes a server's data directory and starts a new incarnation at the same address. */
    SimulatedServer wipe(SimulatedServer old) {
        old.up = false;
        UUID identity = identityByName ? old.incarnation : newIncarnation();
        SimulatedServer s = new SimulatedServer(this, old.slot, identity);
        s.member = s.member.asLearner();
        servers.set(old.slot, s);
        log(() -> old.name() + " loses its directory and starts as " + s.incarnation);
        s.start();
        return s;
    }

    private UUID newIncarnation() {
        return new UUID(0xA11, nextIncarnation++);
    }

    SimulatedQueue newState() {
        return new SimulatedQueue(sessions, lastInFirstOut);
    }

    int slotOf(UUID incarnation) {
        for (SimulatedServer s : servers) {
            if (s.incarnation.equals(incarnation)) {
                return s.slot;
            }
        }
        return -1;
    }

    /** Returns the next logical timestamp for the history. */
    long clock() {
        return ++clock;
    }

    void log(Supplier<String> message) {
        if (tracing) {
            trace.add(now / MILLI + " " + message.get());
        }
    }

    // Single steps.

    boolean deliverOne(int from, int to) {
        if (!network.pending(from, to)) {
            return false;
        }
        Envelope e = network.poll(from, to, false);
        deliver(to, e);
        return true;
    }

    void deliver(int to, Envelope e) {
        SimulatedServer s = servers.get(to);
        if (s.up) {
            log(() -> s.name() + " gets " + SimulatedNetwork.brief(e.message()));
            s.receive(e);
        }
    }

    void advance(long millis) {
        now += millis * MILLI;
        for (SimulatedServer s : servers) {
            if (s.up && !s.paused) {
                s.tick();
            }
        }
    }

    long read(SimulatedServer at) {
        long id = nextRead++;
        at.reads.put(id, -1L);
        readCalledAt.put(id, clock());
        checks.readCalled(id);
        at.consensus.readIndex(id, at.now());
        at.dirty = true;
        return id;
    }

    void readServed(SimulatedServer at, long readId) {
        log(() -> at.name() + " serves read " + readId + ": " + at.state.size() + " messages");
        Long called = readCalledAt.remove(readId);
        if (called != null && at.state.isEmpty()) {
            history.foundEmpty(called, clock());
        }
    }

    boolean isReadServed(long readId) {
        return !readCalledAt.containsKey(readId);
    }

    // Helpers for scenarios.

    /** Delivers and syncs until nothing is left to do; no time passes. */
    void settle() {
        for (int round = 0; round < 10_000; round++) {
            boolean moved = false;
            for (SimulatedServer s : servers) {
                if (!s.up || s.paused) {
                    continue;
                }
                for (SimulatedServer from : List.copyOf(servers)) {
                    moved |= deliverOne(from.slot, s.slot);
                }
                s.sync();
                moved |= s.dirty;
                s.flush();
            }
            for (SimulatedNetwork.InFlightSnapshot s : List.copyOf(network.snapshotsInFlight)) {
                network.completeTransfer(s, false);
                moved = true;
            }
            if (!moved) {
                return;
            }
        }
        throw new AssertionError("the cluster does not settle: " + tail());
    }

    /** Advances time in small steps, delivering all messages. */
    void run(long millis) {
        for (long t = 0; t < millis; t += 20) {
            advance(20);
            settle();
        }
    }

    /** Has the leader append a send and transmit what it can. No other server runs. */
    long propose(SimulatedServer leader) {
        int serial = ++scenarioSerial;
        long index = leader.consensus.propose(
                SimulatedQueue.command(SimulatedQueue.SEND, 77, serial, 77_000_000L + serial), leader.now());
        if (index == 0) {
            throw new IllegalStateException(leader.name() + " rejected the proposal");
        }
        leader.flush();
        return index;
    }

    /** Delivers messages only among these servers, round by round, until the condition holds or none are left. */
    void deliverUntil(BooleanSupplier done, SimulatedServer... among) {
        boolean moved = true;
        while (moved && !done.getAsBoolean()) {
            moved = false;
            for (SimulatedServer to : among) {
                for (SimulatedServer from : among) {
                    if (!done.getAsBoolean() && to.up && deliverOne(from.slot, to.slot)) {
                        to.flush();
                        moved = true;
                    }
                }
            }
        }
    }

    /** Elects the server with these voters, and drops all messages that it has sent in its new term. */
    void electAndDropMessages(SimulatedServer s, SimulatedServer... voters) {
        for (int i = 0; i < 20 && !s.leads(); i++) {
            now += 2500 * MILLI;
            s.tick();
            deliverUntil(s::leads, voters);
        }
        if (!s.leads()) {
            throw new AssertionError(s.name() + " was not elected: " + tail());
        }
        for (SimulatedServer o : servers) {
            network.drop(s.slot, o.slot);
        }
    }

    SimulatedServer server(int slot) {
        return servers.get(slot);
    }

    /** Makes the server win an election. */
    void elect(SimulatedServer s) {
        for (int i = 0; i < 20 && !(s.leads() && s.consensus.serving()); i++) {
            now += 2500 * MILLI;
            for (SimulatedServer o : servers) {
                if (o == s ? !o.leads() : o.leads()) {
                    o.tick(); // a leader without a quorum steps down
                }
            }
            settle();
        }
        if (!s.leads()) {
            throw new AssertionError(s.name() + " was not elected: " + tail());
        }
    }

    void isolate(SimulatedServer s) {
        for (SimulatedServer o : servers) {
            network.cut(s.slot, o.slot);
            network.cut(o.slot, s.slot);
        }
    }

    void partition(SimulatedServer... side) {
        List<SimulatedServer> here = List.of(side);
        for (SimulatedServer a : servers) {
            for (SimulatedServer b : servers) {
                if (here.contains(a) != here.contains(b)) {
                    network.cut(a.slot, b.slot);
                }
            }
        }
    }

    String tail() {
        return String.join("\n", trace.subList(Math.max(0, trace.size() - 40), trace.size()));
    }
}
