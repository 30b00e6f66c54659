package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.fuzz.FuzzTarget;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Fuzz targets for what a node of the jgroups-raft engine decodes from any sender. */
public final class StackFuzzTargets {
    private StackFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of(
                "jgroups-message",
                CarriedMessage::new,
                "jgroups-announcement",
                () -> FuzzTarget.codec(
                        List.of(HexFormat.of().parseHex(StackFormatsTest.PING)),
                        bytes -> Announcement.decode(ByteBuffer.wrap(bytes))
                                .encode()
                                .join(),
                        IllegalArgumentException.class));
    }

    /** Not canonical, because the addresses of JGroups are not. */
    private static final class CarriedMessage implements FuzzTarget {
        @Override
        public List<byte[]> seeds() {
            return List.of(HexFormat.of().parseHex(StackFormatsTest.CARRIED));
        }

        @Override
        public boolean accepts(byte[] input) {
            ByteBuffer frame = ByteBuffer.wrap(input);
            try {
                return MessageFrames.isCarried(frame)
                        && MessageFrames.decode(frame, true).hasArray();
            } catch (IllegalArgumentException rejected) {
                return false;
            }
        }
    }
}
