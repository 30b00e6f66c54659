package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;

/** Compares the messages that each queue has confirmed with those that arrive, by their count and a checksum. Thread-safe. */
final class Ledger {
    /** What sizing.md adds to the size of each message, result and error. */
    static final int OVERHEAD_BYTES = 64;

    private record Balance(long messages, long checksum) {
        Balance plus(Balance other) {
            return new Balance(messages + other.messages, checksum + other.checksum);
        }
    }

    private final Map<String, Balance> balances = new HashMap<>();
    private final Map<String, Long> purged = new HashMap<>();
    private long stored;
    private long sideBytes;

    /** A payload begins with the serial number of its message, which is negative if the message may vanish. */
    static byte[] payload(long serial, boolean mayVanish, int bytes) {
        return ByteBuffer.allocate(Math.max(Long.BYTES, bytes))
                .putLong(mayVanish ? ~serial : serial)
                .array();
    }

    void confirmed(String queue, byte[] payload) {
        book(queue, payload, 1);
    }

    void arrived(String queue, byte[] payload) {
        book(queue, payload, -1);
    }

    /** A job that is cancelled while it runs never arrives again, but is stored until its lease ends. */
    synchronized void cancelledWhileLeased(String queue, byte[] payload) {
        arrived(queue, payload);
        stored++;
    }

    /** Which messages a purge has removed is unknown, so from now on only their number counts in this queue. */
    synchronized void purged(String queue, long messages) {
        purged.merge(queue, messages, Long::sum);
        stored -= messages;
    }

    /** A purge also removes messages that may vanish, which are not in the balance. */
    private boolean isSettled(String queue, Balance balance) {
        return purged.containsKey(queue) ? balance.messages() <= purged.get(queue) : balance.equals(new Balance(0, 0));
    }

    private synchronized void book(String queue, byte[] payload, int sign) {
        long serial = ByteBuffer.wrap(payload).getLong();
        stored += sign;
        if (serial >= 0) {
            long hash = new SplittableRandom(serial).nextLong() + payload.length;
            balances.merge(queue, new Balance(sign, sign * hash), Balance::plus);
        }
    }

    /** Records something that is stored beside a message, such as a result or an error. */
    synchronized void addSideBytes(int bytes) {
        sideBytes += bytes + OVERHEAD_BYTES;
    }

    /** Returns the backlog as sizing.md defines it. */
    synchronized long backlogBytes(int messageBytes) {
        return stored * (messageBytes + OVERHEAD_BYTES) + sideBytes;
    }

    synchronized void assertAllArrived() {
        assertThat(balances.entrySet().stream()
                        .filter(queue -> !isSettled(queue.getKey(), queue.getValue()))
                        .limit(5))
                .as("the first queues with missing or surplus messages")
                .isEmpty();
    }
}
