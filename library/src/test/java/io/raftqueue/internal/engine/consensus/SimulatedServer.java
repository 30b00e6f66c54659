package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * One server of a {@link SimulatedCluster}: its disk, consensus module, state machine, drifting clock and pending
 * calls.
 */
final class SimulatedServer extends NoOpConsensusListener {
    final SimulatedCluster cluster;
    final int slot;
    final SimulatedStorage storage = new SimulatedStorage();
    Member member;
    UUID incarnation;
    Consensus consensus;
    RaftEngine.Factory engine;
    SimulatedQueue state;
    long applied;
    boolean up;
    /** Whether it is suspended, as by SIGSTOP: messages queue up and nothing runs. */
    boolean paused;
    /** Whether it has unflushed inputs. */
    boolean dirty;

    double clockRate = 1;
    private long clockBase;
    private long clockAt;
    private long sampledAt;
    /** The calls waiting for their command to be applied here. */
    final Map<Integer, SimulatedClient> waiting = new HashMap<>();
    /** The pending reads: read id to read index, or -1 while it is unknown. */
    final Map<Long, Long> reads = new HashMap<>();

    final List<String> roles = new ArrayList<>();

    SimulatedServer(SimulatedCluster cluster, int slot, UUID incarnation) {
        this.cluster = cluster;
        this.slot = slot;
        this.incarnation = incarnation;
        this.member = new Member("node" + slot, incarnation, "address" + slot, "http" + slot, true);
        clockBase = slot * 1_000_000_007L;
    }

    String name() {
        return member.id();
    }

    /** Returns this server's monotonic clock. */
    long now() {
        long step = cluster.now - clockAt;
        clockBase += (long) (step * clockRate);
        clockAt = cluster.now;
        return clockBase;
    }

    void start() {
        SimulatedStorage.Snapshot s = storage.snapshot();
        state = s == null ? cluster.newState() : s.state().copy();
        applied = s == null ? 0 : s.point().index();
        up = true;
        paused = false;
        engine = cluster.engines.onStart(slot).newFactory(name());
        consensus = new Consensus(
                cluster.options,
                incarnation,
                storage,
                (envelope, to) -> cluster.network.send(this, envelope, to),
                this,
                new SplittableRandom(cluster.random.nextLong()),
                engine);
        sampledAt = now();
        consensus.start(s == null ? null : s.point(), now());
        flush();
    }

    void crash() {
        up = false;
        dirty = false;
        waiting.clear();
        reads.clear();
        storage.crash(cluster.random);
        if (cluster.forgetsVotes) {
            storage.forgetVote();
        }
        cluster.log(() -> name() + " crashes");
    }

    /** Samples the clock, as the owner of a {@link Consensus} must before each batch. */
    void sampleClock() {
        long now = now();
        if (now - sampledAt > cluster.options.quorumTimeout().toNanos()) {
            consensus.resumeAfterStall(now);
        } else {
            consensus.advanceClock(now);
        }
        sampledAt = now;
    }

    void flush() {
        sampleClock();
        dirty = false;
        consensus.flush(now(), Long.MAX_VALUE);
        if (consensus.commitIndex() > applied) {
            committed(consensus.commitIndex());
        }
    }

    void receive(Envelope e) {
        dirty = true;
        sampleClock();
        consensus.receive(e, now());
    }

    void tick() {
        sampleClock();
        consensus.tick(now());
        flush();
    }

    void sync() {
        if (storage.sync()) {
            dirty = true;
            consensus.durableAdvanced(now());
        }
    }

    boolean leads() {
        return up && consensus.role() == RaftRole.LEADER;
    }

    /** Takes a snapshot at the applied index and compacts the log, retaining {@code keep} entries. */
    void snapshot(int keep) {
        if (applied <= storage.snapshotIndex()) {
            return;
        }
        SnapshotPoint point = consensus.snapshotPoint(applied);
        storage.publish(
                new SimulatedStorage.Snapshot(point, state.copy()), Math.max(storage.firstIndex() - 1, applied - keep));
        consensus.snapshotInstalled(point, now());
        dirty = true;
        cluster.log(() -> name() + " snapshots at " + applied);
    }

    void install(SimulatedStorage.Snapshot s) {
        storage.install(s);
        state = s.state().copy();
        applied = s.point().index();
        waiting.clear();
        consensus.snapshotInstalled(s.point(), now());
        cluster.checks.installed(this, s.point());
        serveReads();
        dirty = true;
        cluster.log(() -> name() + " installs snapshot " + s.point().index());
    }

    private void committed(long index) {
        cluster.log(() -> name() + " commits " + index);
        cluster.checks.committed(this, index);
        for (long i = applied + 1; i <= index; i++) {
            Entry e = storage.entry(i);
            applied = i;
            if (!e.internal()) {
                long result = state.apply(e.payload());
                SimulatedClient client = waiting.get(SimulatedQueue.client(e.payload()));
                if (client != null && client.onResult(this, SimulatedQueue.serial(e.payload()), result)) {
                    waiting.remove(client.id);
                    cluster.checks.acknowledged(i);
                }
            }
        }
        serveReads();
    }

    private void serveReads() {
        reads.entrySet().removeIf(r -> {
            boolean ready = r.getValue() >= 0 && r.getValue() <= applied;
            if (ready) {
                cluster.readServed(this, r.getKey());
            }
            return ready;
        });
    }

    @Override
    public void readReady(long readId, long index) {
        if (reads.containsKey(readId)) {
            reads.put(readId, index);
            cluster.checks.readIndexAssigned(readId, index);
            serveReads();
        }
    }

    @Override
    public void configurationChanged(Configuration newest, long index, boolean committed) {
        cluster.checks.configuration(index, committed);
        Member m = newest.member(incarnation);
        if (m != null) {
            member = m;
        }
        cluster.log(() -> name() + " uses configuration " + index + (committed ? " (committed) " : " ")
                + newest.members().stream()
                        .map(x -> x.id() + "/" + x.incarnation().getLeastSignificantBits() + (x.voter() ? "" : "?"))
                        .toList());
    }

    @Override
    public void roleChanged(RaftRole from, RaftRole to, long term) {
        cluster.log(() -> name() + " becomes " + to + " in term " + term);
        roles.add(to + "@" + term);
        if (to == RaftRole.LEADER) {
            cluster.checks.elected(this, term);
            cluster.engines.onElected(slot);
        }
    }

    @Override
    public void snapshotNeeded(Member follower, long term) {
        cluster.network.snapshotNeeded(this, follower, term);
    }
}
