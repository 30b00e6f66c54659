package io.raftqueue.internal.queue;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.command.CommandCodec;
import io.raftqueue.internal.command.GoldenBytes;
import io.raftqueue.internal.wire.MalformedBytesException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The fuzz target for state snapshots. */
public final class StateFuzzTargets {
    private StateFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of("state", StateFuzzTargets::state);
    }

    private static FuzzTarget state() {
        List<byte[]> seeds = GoldenBytes.all(
                "/golden/snapshots-v1.txt",
                "/golden/snapshots-v5.txt",
                "/golden/snapshots-v6.txt",
                "/golden/snapshots-v7.txt",
                "/golden/snapshots-v8.txt",
                "/golden/snapshots-v9.txt");
        return FuzzTarget.codec(
                seeds,
                bytes -> {
                    byte[] written = QueueState.restore(bytes).snapshot();
                    return CommandCodec.isInterim(bytes[0]) ? bytes : written; // interim levels are no longer written
                },
                MalformedBytesException.class);
    }
}
