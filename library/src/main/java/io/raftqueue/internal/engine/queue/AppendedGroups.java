package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.StoredState;
import java.util.TreeMap;

/**
 * The groups of which a redrive has brought letters back from the dead-letter queue, to the end of their queue. The later
 * letters of those groups would overtake them at their original positions. Empty before level 9.
 */
final class AppendedGroups {
    /** Beyond this many groups, all count as appended. */
    private static final int MAX_GROUPS = 1_000;

    private static final int GROUP_BYTES = 88;

    /** The send time of the first appended letter, by {@link Groups#hash}. */
    private final TreeMap<Long, Long> firstSentAt = new TreeMap<>();

    void add(MessageBody appended) {
        if (appended.group() != null && firstSentAt.size() < MAX_GROUPS) {
            firstSentAt.putIfAbsent(Groups.hash(appended.group()), appended.sentAtMillis());
        }
    }

    boolean isEmpty() {
        return firstSentAt.isEmpty();
    }

    /**
     * Whether a dead letter of the queue itself belongs behind the appended ones. Failed letters move in order, so those
     * that stayed are later. An expired one never moves, and only its send time tells.
     */
    boolean precede(TrackedMessage dead) {
        Long first = firstSentAt.get(dead.group);
        return first == null
                ? dead.group != 0 && firstSentAt.size() == MAX_GROUPS
                : dead.state != StoredState.EXPIRED || dead.sentAtMillis >= first;
    }

    long heapBytes() {
        return (long) GROUP_BYTES * firstSentAt.size();
    }

    /** Writes a varint count, then for each group, ascending: its 8-byte hash, and the signed send time. */
    void write(WireWriter out) {
        out.putVarint(firstSentAt.size());
        firstSentAt.forEach((group, sentAt) -> {
            out.putLong(group);
            out.putSigned(sentAt);
        });
    }

    void read(WireReader in) {
        for (int left = in.getCount(0, MAX_GROUPS, Long.BYTES + 1, "number of appended groups"); left > 0; left--) {
            long group = in.getLong();
            if (firstSentAt.ceilingKey(group) != null) {
                throw in.malformed("appended groups out of order");
            }
            firstSentAt.put(group, in.getSigned());
        }
    }
}
