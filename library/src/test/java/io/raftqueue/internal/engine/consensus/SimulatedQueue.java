package io.raftqueue.internal.engine.consensus;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/**
 * The simulation's state machine: one queue of numbers, with a session per client (thesis 6.3). Deliberately minimal;
 * the real state machine has its own tests.
 */
final class SimulatedQueue {
    static final byte SEND = 1;
    static final byte TAKE = 2;
    static final long EMPTY = -1;

    private record Session(int serial, long result) {}

    private final ArrayDeque<Long> queue = new ArrayDeque<>();
    private final Map<Integer, Session> sessions = new HashMap<>();
    private final boolean remembersSessions;
    private final boolean lastInFirstOut;
    private long hash;

    SimulatedQueue(boolean remembersSessions, boolean lastInFirstOut) {
        this.remembersSessions = remembersSessions;
        this.lastInFirstOut = lastInFirstOut;
    }

    static byte[] command(byte kind, int client, int serial, long value) {
        return ByteBuffer.allocate(17)
                .put(kind)
                .putInt(client)
                .putInt(serial)
                .putLong(value)
                .array();
    }

    static int client(byte[] command) {
        return ByteBuffer.wrap(command).getInt(1);
    }

    static int serial(byte[] command) {
        return ByteBuffer.wrap(command).getInt(5);
    }

    /** Applies a command at most once. A duplicate gets the original result. */
    long apply(byte[] command) {
        ByteBuffer in = ByteBuffer.wrap(command);
        byte kind = in.get();
        int client = in.getInt();
        int serial = in.getInt();
        long value = in.getLong();
        Session session = sessions.get(client);
        if (remembersSessions && session != null && serial <= session.serial()) {
            return session.result();
        }
        long result = value;
        if (kind == SEND) {
            queue.add(value);
        } else {
            Long head = lastInFirstOut ? queue.pollLast() : queue.poll();
            result = head == null ? EMPTY : head;
        }
        sessions.put(client, new Session(serial, result));
        hash = hash * 31 + client * 7L + serial + result;
        return result;
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    int size() {
        return queue.size();
    }

    /** Returns a hash of all commands applied so far. */
    long hash() {
        return hash;
    }

    SimulatedQueue copy() {
        SimulatedQueue copy = new SimulatedQueue(remembersSessions, lastInFirstOut);
        copy.queue.addAll(queue);
        copy.sessions.putAll(sessions);
        copy.hash = hash;
        return copy;
    }
}
