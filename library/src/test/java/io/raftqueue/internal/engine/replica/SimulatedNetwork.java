package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerLink;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.ArrayDeque;
import java.util.Arrays;

/** The links between the members of a {@link SimulatedNodes} cluster, each an ordered queue of in-flight messages. */
final class SimulatedNetwork {
    private static final int CODEC_INTERVAL = 32;

    private record Frame(PeerMessage.Envelope message, long arrivalTime) {}

    private final SimulatedNodes nodes;
    private final ArrayDeque<Frame>[][] links;
    private final boolean[][] cut;
    /**
     * The time at which each sender finishes transmitting bulk data, and control messages, which do not wait for data.
     */
    private final long[][] busyUntil;

    private final long[] sentBytes;
    private final long[][] queued;
    private long sent;

    /** The total outbound bandwidth of a member. Zero means unlimited, and bytes are then not counted. */
    long bytesPerSecond;

    /** The bandwidth for bulk data to each member behind a slow link, or 0. Unused with {@link #bytesPerSecond}. */
    final long[] inboundBytesPerSecond;

    private final long[] inboundBusyUntil;

    long oneWayNanos;
    /** Mutant switch: if false, heartbeats queue behind bulk data. */
    boolean separateBulkChannel = true;

    @SuppressWarnings({"unchecked", "rawtypes"})
    SimulatedNetwork(SimulatedNodes nodes, int slots) {
        this.nodes = nodes;
        cut = new boolean[slots][slots];
        busyUntil = new long[2][slots];
        sentBytes = new long[slots];
        queued = new long[slots][slots];
        inboundBytesPerSecond = new long[slots];
        inboundBusyUntil = new long[slots];
        links = new ArrayDeque[slots][slots];
        for (ArrayDeque<Frame>[] row : links) {
            for (int i = 0; i < links.length; i++) {
                row[i] = new ArrayDeque<>();
            }
        }
    }

    /**
     * Passes the message by reference, except that one in {@link #CODEC_INTERVAL} is encoded and decoded as in
     * production.
     */
    void send(int from, int to, PeerMessage.Envelope message) {
        if (cut[from][to]) {
            return;
        }
        sent++;
        if (bytesPerSecond > 0) {
            sendBytes(from, to, message);
        } else if (inboundBytesPerSecond[to] > 0) {
            long arrival = nodes.now;
            if (message.message().isBulk()) {
                arrival = Math.max(arrival, inboundBusyUntil[to])
                        + PeerCodec.encode(message).length * 1_000_000_000L / inboundBytesPerSecond[to];
                inboundBusyUntil[to] = arrival;
            }
            enqueue(links[from][to], new Frame(message, arrival + oneWayNanos));
        } else {
            boolean coded = sent % CODEC_INTERVAL == 0;
            enqueueMessage(from, to, coded ? PeerCodec.decode(PeerCodec.encode(message)) : message);
        }
    }

    /** Transmits at the sender's bandwidth. As in production, a link with a full queue drops the message. */
    private void sendBytes(int from, int to, PeerMessage.Envelope message) {
        int bytes = PeerCodec.encode(message).length;
        if (queued[from][to] > 0 && queued[from][to] + bytes > PeerLink.MAX_QUEUED) {
            return;
        }
        queued[from][to] += bytes;
        sentBytes[from] += bytes;
        long[] busy = busyUntil[separateBulkChannel && !message.message().isBulk() ? 1 : 0];
        busy[from] = Math.max(busy[from], nodes.now) + bytes * 1_000_000_000L / bytesPerSecond;
        enqueue(links[from][to], new Frame(message, busy[from] + oneWayNanos));
    }

    /** Inserts the frame by arrival time, so control messages overtake bulk data. */
    private static void enqueue(ArrayDeque<Frame> link, Frame frame) {
        ArrayDeque<Frame> later = new ArrayDeque<>();
        while (!link.isEmpty() && link.getLast().arrivalTime > frame.arrivalTime) {
            later.push(link.removeLast());
        }
        link.add(frame);
        link.addAll(later);
    }

    /** Returns the number of messages sent so far. */
    long sent() {
        return sent;
    }

    /** Returns the number of bytes sent so far. */
    long sentBytes() {
        return Arrays.stream(sentBytes).sum();
    }

    boolean pending(int from, int to) {
        Frame next = links[from][to].peek();
        return next != null && next.arrivalTime <= nodes.now;
    }

    PeerMessage.Envelope poll(int from, int to, boolean newest) {
        Frame frame = newest ? links[from][to].pollLast() : links[from][to].remove();
        if (bytesPerSecond > 0) {
            queued[from][to] -= PeerCodec.encode(frame.message).length;
        }
        return frame.message;
    }

    void enqueueMessage(int from, int to, PeerMessage.Envelope message) {
        links[from][to].add(new Frame(message, nodes.now + oneWayNanos));
    }

    /** Drops the messages to a crashed member. Messages that it sent earlier may still arrive. */
    void dropAllOf(int slot) {
        for (int i = 0; i < links.length; i++) {
            clear(i, slot);
            if (nodes.random.nextBoolean()) {
                clear(slot, i);
            }
        }
    }

    private void clear(int from, int to) {
        links[from][to].clear();
        queued[from][to] = 0;
    }

    boolean isCut(int from, int to) {
        return cut[from][to];
    }

    void cut(int from, int to) {
        cut[from][to] = true;
        clear(from, to);
    }

    /** Ends the limit of {@link #inboundBytesPerSecond}. What was queued behind it is lost. */
    void speedUp(int to) {
        if (inboundBytesPerSecond[to] > 0) {
            inboundBytesPerSecond[to] = 0;
            inboundBusyUntil[to] = 0;
            for (int from = 0; from < links.length; from++) {
                clear(from, to);
            }
        }
    }

    void heal() {
        for (boolean[] row : cut) {
            Arrays.fill(row, false);
        }
    }
}
