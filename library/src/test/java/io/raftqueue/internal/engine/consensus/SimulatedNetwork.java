package io.raftqueue.internal.engine.consensus;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Holds the in-flight messages, in one queue per ordered pair of addresses, and the in-flight snapshots. */
final class SimulatedNetwork {
    /** A snapshot in flight. */
    record InFlightSnapshot(
            SimulatedServer from, UUID sender, long term, UUID to, int slot, SimulatedStorage.Snapshot snapshot) {}

    static final int SLOTS = 8;
    private final SimulatedCluster cluster;
    private final ArrayDeque<Envelope>[][] links;
    private final boolean[][] cut = new boolean[SLOTS][SLOTS];
    final List<InFlightSnapshot> snapshotsInFlight = new ArrayList<>();
    final List<InFlightSnapshot> delivered = new ArrayList<>();

    @SuppressWarnings({"unchecked", "rawtypes"})
    SimulatedNetwork(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.links = new ArrayDeque[SLOTS][SLOTS];
        for (int i = 0; i < SLOTS; i++) {
            for (int j = 0; j < SLOTS; j++) {
                links[i][j] = new ArrayDeque<>();
            }
        }
    }

    void send(SimulatedServer from, Envelope e, @Nullable Member to) {
        int slot = to == null ? cluster.slotOf(e.to()) : addressSlot(to);
        if (slot < 0) {
            return;
        }
        cluster.log(() -> from.name() + " -> node" + slot + " " + brief(e.message()));
        if (!cut[from.slot][slot]) {
            links[from.slot][slot].add(e);
        }
    }

    static int addressSlot(Member m) {
        return m.raftAddress().charAt(m.raftAddress().length() - 1) - '0';
    }

    static String brief(RaftMessage m) {
        if (m instanceof RaftMessage.AppendRequest a) {
            return "AppendRequest[term=" + a.term() + ", prev=" + a.prevIndex() + "/" + a.prevTerm() + ", commit="
                    + a.commitIndex() + ", " + a.entries().size() + " entries]";
        }
        return m.toString();
    }

    boolean pending(int from, int to) {
        return !links[from][to].isEmpty();
    }

    ArrayDeque<Envelope> link(int from, int to) {
        return links[from][to];
    }

    Envelope poll(int from, int to, boolean newestFirst) {
        return newestFirst ? links[from][to].pollLast() : links[from][to].poll();
    }

    void duplicate(int from, int to, Envelope e) {
        links[from][to].add(e);
    }

    void cut(int from, int to) {
        cut[from][to] = true;
        drop(from, to);
    }

    /** Drops the messages in flight on a link, without affecting later ones. */
    void drop(int from, int to) {
        links[from][to].clear();
    }

    void healAll() {
        for (boolean[] row : cut) {
            Arrays.fill(row, false);
        }
    }

    void dropAllTo(int slot) {
        for (int i = 0; i < SLOTS; i++) {
            links[i][slot].clear();
        }
    }

    void snapshotNeeded(SimulatedServer from, Member follower, long term) {
        SimulatedStorage.Snapshot s = from.storage.snapshot();
        if (s == null) {
            throw new IllegalStateException(from.name() + " needs to send a snapshot but has none");
        }
        snapshotsInFlight.add(
                new InFlightSnapshot(from, from.incarnation, term, follower.incarnation(), addressSlot(follower), s));
    }

    /** Completes or fails a snapshot transfer. */
    void completeTransfer(InFlightSnapshot s, boolean lost) {
        snapshotsInFlight.remove(s);
        SimulatedServer from = s.from();
        SimulatedServer to = cluster.servers.get(s.slot());
        long index = s.snapshot().point().index();
        boolean senderAlive = from.up && from.incarnation.equals(s.sender());
        boolean arrives = !lost && to.up && !to.paused && to.incarnation.equals(s.to()) && !cut[from.slot][s.slot()];
        if (arrives) {
            delivered.add(s);
            if (to.consensus.snapshotOffered(s.sender(), s.term(), index, to.now())) {
                to.install(s.snapshot());
                cluster.installs++;
            }
            to.flush();
        }
        if (senderAlive) {
            if (arrives) {
                from.consensus.snapshotSent(s.to(), index, from.now());
            } else {
                from.consensus.snapshotFailed(s.to(), from.now());
            }
            from.dirty = true;
        }
    }
}
