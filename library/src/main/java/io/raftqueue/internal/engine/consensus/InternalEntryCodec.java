package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The payload format of internal entries.
 *
 * <pre>
 *   u8 version = 1
 *   u8 kind      0 no-op (nothing follows); 2 no-op with the wall clock: i64 offset from cluster time, in ms;
 *                3 the same, and the members were restored from backups; 4 as 3, then i64 time of the restore, in epoch ms;
 *                1 configuration:
 *   16 cluster id, u16 members, each: 16 incarnation, u8 voter, and id, raft address, http address as u16 length + UTF-8
 * </pre>
 */
public final class InternalEntryCodec {
    private static final byte VERSION = 1;
    private static final byte NO_OP = 0;
    private static final byte CONFIGURATION = 1;
    private static final byte WALL_CLOCK = 2;
    private static final byte RESTORED = 3;
    private static final byte RESTORED_AT = 4;
    private static final int WALL_CLOCK_BYTES = 10;
    private static final int RESTORED_AT_BYTES = 18;
    private static final int CLUSTER_ID_OFFSET = 2;

    private InternalEntryCodec() {}

    /** Returns the payload of a no-op. */
    public static byte[] noOp() {
        return new byte[] {VERSION, NO_OP};
    }

    /**
     * Returns the payload of a no-op that carries the offset of the cluster wall clock from cluster time. Requires all
     * members to support format level 6.
     *
     * @param offsetMillis non-negative
     * @param restored whether the members were restored from backups
     */
    public static byte[] wallClockNoOp(long offsetMillis, boolean restored) {
        WireWriter out = new WireWriter(WALL_CLOCK_BYTES);
        return out.putByte(VERSION)
                .putByte(restored ? RESTORED : WALL_CLOCK)
                .putLong(offsetMillis)
                .toByteArray();
    }

    /**
     * Returns the payload of a {@link #wallClockNoOp} that marks a restore and carries its time. Requires all members to
     * support format level 7.
     *
     * @param epochMillis positive
     */
    public static byte[] restoredAtNoOp(long offsetMillis, long epochMillis) {
        return new WireWriter(RESTORED_AT_BYTES)
                .putByte(VERSION)
                .putByte(RESTORED_AT)
                .putLong(offsetMillis)
                .putLong(epochMillis)
                .toByteArray();
    }

    /** Returns the time in a {@link #restoredAtNoOp} payload, or 0 for any other payload. */
    public static long restoredAt(byte[] payload) {
        return payload.length == RESTORED_AT_BYTES && payload[1] == RESTORED_AT
                ? new WireReader("internal entry", payload, WALL_CLOCK_BYTES, RESTORED_AT_BYTES).getLong()
                : 0;
    }

    /** Whether the payload marks a restore from backups. */
    public static boolean marksRestore(byte[] payload) {
        return (payload.length == WALL_CLOCK_BYTES && payload[1] == RESTORED) || restoredAt(payload) > 0;
    }

    /** Returns the offset in a {@link #wallClockNoOp} payload, or -1 for any other payload. */
    public static long wallClockOffset(byte[] payload) {
        boolean hasWallClock =
                marksRestore(payload) || (payload.length == WALL_CLOCK_BYTES && payload[1] == WALL_CLOCK);
        return hasWallClock ? new WireReader("internal entry", payload, 2, WALL_CLOCK_BYTES).getLong() : -1;
    }

    /** Returns the payload of a configuration entry. */
    public static byte[] encode(Configuration configuration) {
        WireWriter out = new WireWriter(256);
        out.putByte(VERSION);
        out.putByte(CONFIGURATION);
        out.putUuid(configuration.clusterId());
        out.putShort(configuration.members().size());
        for (Member m : configuration.members()) {
            out.putUuid(m.incarnation());
            out.putFlag(m.voter());
            out.putShortString(m.id());
            out.putShortString(m.raftAddress());
            out.putShortString(m.httpAddress());
        }
        return out.toByteArray();
    }

    /**
     * Returns the payload with its cluster id replaced by the given one. Payloads other than configurations are
     * returned unchanged.
     */
    public static byte[] withClusterId(UUID cluster, byte[] payload) {
        if (payload.length < CLUSTER_ID_OFFSET + 2 * Long.BYTES || payload[1] != CONFIGURATION) {
            return payload;
        }
        ByteBuffer found = ByteBuffer.wrap(payload);
        long high = cluster.getMostSignificantBits();
        long low = cluster.getLeastSignificantBits();
        if (found.getLong(CLUSTER_ID_OFFSET) == high && found.getLong(CLUSTER_ID_OFFSET + Long.BYTES) == low) {
            return payload;
        }
        return ByteBuffer.wrap(payload.clone())
                .putLong(CLUSTER_ID_OFFSET, high)
                .putLong(CLUSTER_ID_OFFSET + Long.BYTES, low)
                .array();
    }

    /**
     * Returns the configuration in an internal entry's payload, or null for a no-op.
     *
     * @throws IllegalArgumentException if the payload is malformed or has an unknown version
     */
    public static @Nullable Configuration decode(byte[] payload) {
        WireReader in = new WireReader("internal entry", payload);
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version + ", and this software reads " + VERSION
                    + ": run the version that wrote it, or a newer one");
        }
        int kind = in.getByte();
        Configuration result = switch (kind) {
            case NO_OP -> null;
            case WALL_CLOCK, RESTORED, RESTORED_AT -> {
                if (in.getLong() < 0) {
                    throw in.malformed("a negative wall clock offset");
                }
                if (kind == RESTORED_AT && in.getLong() <= 0) {
                    throw in.malformed("a restore without a time");
                }
                yield null;
            }
            case CONFIGURATION -> configuration(in);
            default -> throw in.malformed("unknown kind " + kind);
        };
        in.end();
        return result;
    }

    private static Configuration configuration(WireReader in) {
        UUID cluster = in.getUuid();
        int count = in.getShort();
        List<Member> members = new ArrayList<>(Math.min(count, 64));
        for (int i = 0; i < count; i++) {
            UUID incarnation = in.getUuid();
            boolean voter = in.getFlag();
            String id = in.getShortString("id");
            String raft = in.getShortString("raft address");
            members.add(new Member(id, incarnation, raft, in.getShortString("http address"), voter));
        }
        return new Configuration(cluster, members);
    }
}
