package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.base.wire.RecordTable;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.TimeoutNow;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteWithLog;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The wire format of {@link Envelope}; numbers are big-endian.
 *
 * <pre>
 *   u8 version = 1, u8 tag of the message
 *   u8 1 and 16 cluster id, or u8 0
 *   16 from, 16 to, i64 term, then the message's own fields in the order of its record
 *   entries: u32 count, each: i64 term, u8 internal, i64 time, u32 length, payload (the index follows from prevIndex)
 * </pre>
 */
public final class RaftMessageCodec {
    private static final byte VERSION = 1;

    /** The fields of each message after its term. */
    private static final RecordTable<RaftMessage> MESSAGES = new RecordTable<RaftMessage>()
            .add(
                    PreVoteRequest.class,
                    (m, out) -> out.putLong(m.lastIndex()).putLong(m.lastTerm()),
                    in -> new PreVoteRequest(in.getLong(), in.getLong(), in.getLong()))
            .add(
                    PreVoteResponse.class,
                    (m, out) -> out.putLong(m.campaignTerm()).putFlag(m.granted()),
                    in -> new PreVoteResponse(in.getLong(), in.getLong(), in.getFlag()))
            .add(
                    VoteRequest.class,
                    (m, out) -> out.putLong(m.lastIndex()).putLong(m.lastTerm()).putFlag(m.transfer()),
                    in -> new VoteRequest(in.getLong(), in.getLong(), in.getLong(), in.getFlag()))
            .add(
                    VoteResponse.class,
                    (m, out) -> out.putFlag(m.granted()),
                    in -> new VoteResponse(in.getLong(), in.getFlag()))
            .add(AppendRequest.class, RaftMessageCodec::write, RaftMessageCodec::readAppend)
            .add(
                    AppendResponse.class,
                    (m, out) -> out.putLong(m.verified()).putLong(m.durable()),
                    in -> new AppendResponse(in.getLong(), in.getLong(), in.getLong()))
            .add(
                    AppendRejected.class,
                    (m, out) ->
                            out.putLong(m.prevIndex()).putLong(m.hintIndex()).putLong(m.hintTerm()),
                    in -> new AppendRejected(in.getLong(), in.getLong(), in.getLong(), in.getLong()))
            .add(
                    Heartbeat.class,
                    (m, out) -> out.putLong(m.round()).putLong(m.commitIndex()).putLong(m.time()),
                    in -> new Heartbeat(in.getLong(), in.getLong(), in.getLong(), in.getLong()))
            .add(
                    HeartbeatResponse.class,
                    (m, out) -> out.putLong(m.round()).putLong(m.verified()).putLong(m.durable()),
                    in -> new HeartbeatResponse(in.getLong(), in.getLong(), in.getLong(), in.getLong()))
            .add(TimeoutNow.class, (m, out) -> {}, in -> new TimeoutNow(in.getLong()))
            .add(
                    ReadRequest.class,
                    (m, out) -> out.putLong(m.readId()),
                    in -> new ReadRequest(in.getLong(), in.getLong()))
            .add(
                    ReadResponse.class,
                    (m, out) -> out.putLong(m.readId()).putLong(m.index()),
                    in -> new ReadResponse(in.getLong(), in.getLong(), in.getLong()))
            .add(
                    VoteWithLog.class,
                    (m, out) -> out.putLong(m.lastIndex()).putLong(m.lastTerm()),
                    in -> new VoteWithLog(in.getLong(), in.getLong(), in.getLong()));

    private RaftMessageCodec() {}

    /** Encodes an envelope without copying the payloads of large entries. */
    public static ByteParts encodeParts(Envelope envelope) {
        RaftMessage m = envelope.message();
        WireWriter out = new WireWriter(size(envelope));
        out.putByte(VERSION);
        int tag = MESSAGES.tag(m);
        out.putByte(tag);
        UUID cluster = envelope.clusterId();
        out.putFlag(cluster != null);
        if (cluster != null) {
            out.putUuid(cluster);
        }
        out.putUuid(envelope.from());
        out.putUuid(envelope.to());
        out.putLong(m.term());
        MESSAGES.write(tag, m, out);
        return out.toParts();
    }

    /** Reads an envelope from all remaining bytes of {@code in}. */
    public static Envelope decode(WireReader in) {
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version + ", and this software reads " + VERSION);
        }
        int tag = in.getByte();
        UUID cluster = in.getFlag() ? in.getUuid() : null;
        UUID from = in.getUuid();
        UUID to = in.getUuid();
        RaftMessage message = MESSAGES.read(tag, in);
        in.end();
        return new Envelope(cluster, from, to, message);
    }

    /**
     * Returns the buffer size for a message with entries, so that a large buffer never has to grow, and an upper bound for all
     * others.
     */
    private static int size(Envelope envelope) {
        int size = (envelope.clusterId() == null ? 0 : 16) + 79;
        if (envelope.message() instanceof AppendRequest a) {
            for (Entry e : a.entries()) {
                size += 21 + WireWriter.copiedSize(e.payload());
            }
        }
        return size;
    }

    private static void write(AppendRequest m, WireWriter out) {
        out.putLong(m.prevIndex())
                .putLong(m.prevTerm())
                .putLong(m.commitIndex())
                .putLong(m.time());
        out.putInt(m.entries().size());
        for (Entry e : m.entries()) {
            out.putLong(e.term());
            out.putFlag(e.internal());
            out.putLong(e.time());
            out.putInt(e.payload().length);
            out.putShared(e.payload());
        }
    }

    private static AppendRequest readAppend(WireReader in) {
        long term = in.getLong();
        long prevIndex = in.getLong();
        long prevTerm = in.getLong();
        long commit = in.getLong();
        long time = in.getLong();
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / 21) {
            throw in.malformed(count + " entries in " + in.remaining() + " bytes");
        }
        List<Entry> entries = new ArrayList<>(count);
        for (int i = 1; i <= count; i++) {
            long entryTerm = in.getLong();
            boolean internal = in.getFlag();
            long entryTime = in.getLong();
            byte[] payload = in.getBytes(in.getLength());
            entries.add(new Entry(prevIndex + i, entryTerm, internal, entryTime, payload));
        }
        return new AppendRequest(term, prevIndex, prevTerm, commit, time, entries);
    }
}
