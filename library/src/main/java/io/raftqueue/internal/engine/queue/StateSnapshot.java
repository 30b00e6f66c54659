package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;

/**
 * The snapshot format of a {@link QueueState}. Equal states have equal bytes, and the log adds checksums. Fields marked
 * (5) exist from version 5 on, and likewise for the others. {@link InterimLevels} reads versions 2 and 3;
 * version 4 never existed.
 *
 * <pre>
 * version    byte     from 1 on: the level of the state, see {@link io.raftqueue.internal.model.command.CommandBatch#level}
 * index      varint   of the last applied entry
 * time       varint   the cluster wall clock at that entry
 * offset (6) varint   its offset from cluster time
 * members    varint count, then 16 bytes each, ascending; none: any node may open a session
 * sessions   varint count, then each, ascending by node:
 *              node 16 bytes, varint epoch, varint last serial (0: fenced, because the member was removed),
 *              (11) if fenced, varint index of the removal,
 *              varint number of cached results, each: varint length, bytes as ResultCodec writes them
 * dropped (11) varint highest epoch of the closed sessions that were dropped, plus 1
 * limits     varint maximum number of queues
 * floors     varint next queue uid, varint first id of the next queue
 * secret (5) varint, 0: none yet
 * keys (5)   varint number of keys from interim level 2, each, ascending: 16-byte hash of queue and key, varint id,
 *            8-byte content fingerprint, varint expiry time;
 *            varint number of queues with other keys, each, ascending: varint uid, the keys likewise, with their send
 *            time instead of the expiry time; (6) varint time up to which they have expired, plus 1
 * settled (5) varint number of queues with settled deliveries, each, ascending: varint uid, newest delivery, newest
 *            evicted one; varint number of minutes, each: varint time, entry, end; then see {@link SettledRecords#write}
 * taken (5)  metadata of recently taken messages: see {@link RecentTakes#write}
 * clients (6) client sessions: see {@link ClientSessions#write}
 * sends (7)  recent sends with a retry id, in the format of the keys of one queue
 * budget (9) for outcomes: see {@link OutcomeBudget#write}
 * queues     varint count, then each, ascending by name:
 *              string name, varint uid, first id of the range, taken, purged, refused, maxMessages, maxBytes
 *              varint number of buckets; if any: byte log2 of the bucket size, or (5) 1 if the first is partial, else 0;
 *              signed newest sentAt; each bucket:
 *              varint messages, varint bytes, (5) if several or partial: varint bytes of the largest,
 *              signed sentAt of its first message minus that of the previous bucket
 *              (6) skipped ids: see {@link MessageIdRange#skipped}, as {@link IdRuns#writeRuns} writes them
 *              (5) the other settings in the order of {@link io.raftqueue.internal.model.command.Setting}
 *              (5) returnable ids: see {@link ReturnableIds#write}; varint counts of returned, acked, redelivered,
 *              dead-lettered, expired
 *              (5) bodies: varint number retained in the log, varint number of gaps, each: distance minus 1, length
 *              minus 1, bytes; secondary bodies: varint uid; if it is not 0: varint next body, then the same, and (6)
 *              {@link MovedBodies#write}
 *              (5) tracked messages: see {@link TrackedMessagesCodec}
 *              (5) the holes, expiry times and (9) metadata bytes of the range: see {@link MessageIdRange#write}
 *              (7) the settings of that level; varint count of failed deliveries; string dead-letter queue, empty: none;
 *              varint creation and modification time; varint number of labels, each, ascending: strings name and value;
 *              with a rate limit: varint credit and time of its {@link TokenBucket}
 *              (8) varint number of unfinished purges, oldest first, each: see {@link PurgedMessages#write}
 *              (8) varint entry of the last requeue; the redrives: see {@link RedriveTasks#write}
 *              (9) flag: a message was leased; the subscriptions: see {@link io.raftqueue.internal.model.command.TopicStats#write}
 *              (9) flag; if it is set: {@link Tenants#write}
 *              (9) flag; if it is set: {@link OutcomeTable#write}, and (10) {@link OutcomeKeys#write}
 * </pre>
 */
final class StateSnapshot {
    private StateSnapshot() {}

    static StateImage freeze(QueueState state, Image content) {
        WireWriter header = new WireWriter(32);
        header.putByte(state.queues().level());
        header.putVarint(state.appliedIndex());
        header.putVarint(state.time());
        if (state.queues().level() >= CommandCodec.LEVEL_6) {
            header.putVarint(state.wallClockOffset());
        }
        writeContent(state, content);
        return new StateImage(header.toByteArray(), content);
    }

    static QueueState read(byte[] bytes, IntFunction<Rules> byLevel) {
        return read(new WireReader("state snapshot", bytes), byLevel);
    }

    /** The fields before the queues. */
    private record Head(
            int version,
            long appliedIndex,
            long time,
            long wallClockOffset,
            SortedSet<UUID> members,
            SortedMap<UUID, Session> sessions) {}

    static QueueState read(WireReader in, IntFunction<Rules> byLevel) {
        Head head = readHead(in);
        long droppedEpoch = head.version() < CommandCodec.LEVEL_11 ? -1 : in.getNumber("dropped epoch") - 1;
        Queues queues = Queues.read(in, head.version(), byLevel);
        in.end();
        return new QueueState(
                head.appliedIndex(),
                head.time(),
                head.wallClockOffset(),
                head.members(),
                head.sessions(),
                droppedEpoch,
                queues);
    }

    /** Reads a snapshot only as far as its sessions, which are small whatever the queues hold. */
    static SortedMap<UUID, Session> readUpToSessions(WireReader in) {
        return readHead(in).sessions();
    }

    private static Head readHead(WireReader in) {
        int version = in.getByte();
        if (version < CommandCodec.LEVEL_1 || version == 4 || version > CommandCodec.LEVEL) {
            throw in.malformed("version " + version + " is not read by this release");
        }
        long appliedIndex = in.getNumber("index");
        long time = in.getNumber("time");
        long wallClockOffset = version < CommandCodec.LEVEL_6 ? 0 : in.getVarint(0, time, "wall clock offset");
        SortedSet<UUID> members = readMembers(in, "number of members");
        return new Head(version, appliedIndex, time, wallClockOffset, members, readSessions(in, version));
    }

    private static void writeContent(QueueState state, Image image) {
        WireWriter out = image.out();
        out.putVarint(state.members().size());
        state.members().forEach(out::putUuid);
        out.putVarint(state.sessions().size());
        for (Map.Entry<UUID, Session> session : state.sessions().entrySet()) {
            out.putUuid(session.getKey());
            session.getValue().write(out, state.level());
        }
        if (state.level() >= CommandCodec.LEVEL_11) {
            out.putVarint(state.droppedEpoch() + 1);
        }
        state.queues().write(image);
    }

    static SortedSet<UUID> readMembers(WireReader in, String countName) {
        SortedSet<UUID> members = new TreeSet<>();
        int count = in.getCount(0, Integer.MAX_VALUE, 16, countName);
        for (int i = 0; i < count; i++) {
            UUID member = in.getUuid();
            if (i > 0 && member.compareTo(members.last()) <= 0) {
                throw in.malformed("member " + member + " out of order");
            }
            members.add(member);
        }
        return members;
    }

    private static SortedMap<UUID, Session> readSessions(WireReader in, int level) {
        SortedMap<UUID, Session> sessions = new TreeMap<>();
        int count = in.getCount(0, Integer.MAX_VALUE, 19, "number of sessions");
        for (int i = 0; i < count; i++) {
            UUID node = in.getUuid();
            if (i > 0 && node.compareTo(sessions.lastKey()) <= 0) {
                throw in.malformed("session of " + node + " out of order");
            }
            sessions.put(node, Session.read(in, level));
        }
        return sessions;
    }
}
