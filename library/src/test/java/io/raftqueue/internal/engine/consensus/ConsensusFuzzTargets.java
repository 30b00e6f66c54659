package io.raftqueue.internal.engine.consensus;

import static io.raftqueue.internal.engine.consensus.RaftMessageCodecTest.decode;
import static io.raftqueue.internal.engine.consensus.RaftMessageCodecTest.encode;

import io.raftqueue.fuzz.FuzzTarget;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/** Fuzz targets for Raft messages and internal log entries. */
public final class ConsensusFuzzTargets {
    private ConsensusFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        UUID cluster = new UUID(1, 2);
        byte[] configuration = InternalEntryCodec.encode(new Configuration(
                cluster,
                List.of(
                        new Member("n1", new UUID(3, 4), "h:1", "h:2", true),
                        new Member("ñ", new UUID(5, 6), "h:3", "", false))));
        return Map.of(
                "raft-message",
                () -> FuzzTarget.codec(
                        RaftMessageCodecTest.goldenBytes(),
                        bytes -> encode(decode(bytes)),
                        IllegalArgumentException.class),
                "internal-entry",
                () -> FuzzTarget.codec(
                        List.of(
                                configuration,
                                InternalEntryCodec.noOp(),
                                InternalEntryCodec.wallClockNoOp(7, false),
                                InternalEntryCodec.wallClockNoOp(7, true),
                                InternalEntryCodec.restoredAtNoOp(7, 9)),
                        ConsensusFuzzTargets::internalEntry,
                        IllegalArgumentException.class));
    }

    private static byte[] internalEntry(byte[] bytes) {
        Configuration configuration = InternalEntryCodec.decode(bytes);
        if (InternalEntryCodec.restoredAt(bytes) > 0) {
            return InternalEntryCodec.restoredAtNoOp(
                    InternalEntryCodec.wallClockOffset(bytes), InternalEntryCodec.restoredAt(bytes));
        }
        if (InternalEntryCodec.wallClockOffset(bytes) >= 0) {
            return InternalEntryCodec.wallClockNoOp(
                    InternalEntryCodec.wallClockOffset(bytes), InternalEntryCodec.marksRestore(bytes));
        }
        return configuration == null ? InternalEntryCodec.noOp() : InternalEntryCodec.encode(configuration);
    }
}
