package io.raftqueue.internal.engine.net;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.model.command.GoldenBytes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** Fuzz targets for peer connections: frames, and the messages in them. */
public final class PeerFuzzTargets {
    private PeerFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        GoldenBytes known = new GoldenBytes("/golden/peer-messages.txt");
        List<byte[]> messages = known.names().stream().map(known::bytes).toList();
        return Map.of(
                "peer",
                () -> FuzzTarget.codec(
                        messages, bytes -> PeerCodec.encode(PeerCodec.decode(bytes)), IllegalArgumentException.class),
                "peer-frame",
                () -> FuzzTarget.codec(
                        messages.stream().map(FramesTest::frame).toList(),
                        PeerFuzzTargets::readFrame,
                        UncheckedIOException.class));
    }

    /** Half of the inputs get a valid checksum, or none would ever pass that check. */
    private static byte[] readFrame(byte[] bytes) {
        if (bytes.length > Frames.HEADER && (bytes[bytes.length - 1] & 1) == 0) {
            CRC32C crc = new CRC32C();
            crc.update(bytes, Frames.HEADER, bytes.length - Frames.HEADER);
            ByteBuffer.wrap(bytes).putInt(4, (int) crc.getValue());
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            byte[] payload = FramesTest.read(in);
            if (in.read() >= 0) {
                throw new IOException("trailing bytes after the frame");
            }
            return FramesTest.frame(payload);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
