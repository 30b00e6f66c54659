package io.raftqueue.internal.engine.net;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.wire.ByteParts;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A frame arrives intact, or the connection is closed. */
@Tag("deterministic")
public class FramesTest {
    public static byte[] frame(byte[] payload) {
        ByteBuffer bytes = ByteBuffer.allocate(Frames.HEADER + payload.length);
        Frames.writeHeader(bytes, ByteParts.of(payload));
        return bytes.put(payload).array();
    }

    public static byte[] read(DataInputStream in) throws IOException {
        return Frames.readPayload(in, Frames.readLength(in)).array();
    }

    static String readText(DataInputStream in) throws IOException {
        return new String(read(in), UTF_8);
    }

    /** Returns the stream, positioned behind its greeting. */
    static DataInputStream afterGreeting(InputStream stream) throws IOException {
        var in = new DataInputStream(stream);
        Frames.readGreeting(Transport.DIRECT, in);
        return in;
    }

    private static DataInputStream in(byte[] bytes) {
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }

    @Test
    void framesRoundTrip() throws IOException {
        Random random = new Random(1);
        for (int length : new int[] {1, 2, 1000, 1 << 20, (1 << 20) + 1, 5 << 20}) {
            byte[] payload = new byte[length];
            random.nextBytes(payload);
            assertThat(Arrays.equals(read(in(frame(payload))), payload)).isTrue();
        }
    }

    @Test
    void greetingCarriesProcessIdAndVersion() throws IOException {
        assertThat(Frames.readGreeting(Transport.DIRECT, in(Frames.greeting(Transport.DIRECT, -7))))
                .isEqualTo(-7);
        assertThatThrownBy(() -> Frames.readGreeting(Transport.DIRECT, in("GET / HTTP/1.1".getBytes(UTF_8))))
                .hasMessage("not a RaftQueue peer");
        byte[] newer = Frames.greeting(Transport.DIRECT, 1);
        newer[3]++;
        assertThatThrownBy(() -> Frames.readGreeting(Transport.DIRECT, in(newer)))
                .hasMessage("peer protocol version 3, this node speaks 2");
        assertThatThrownBy(() -> Frames.readGreeting(Transport.DIRECT, in(new byte[2])))
                .isInstanceOf(EOFException.class);
    }

    @Test
    void corruptOrTruncatedFrameFails() {
        byte[] good = frame(new byte[] {1, 2, 3, 4, 5});
        for (int i = 0; i < good.length; i++) {
            byte[] bad = good.clone();
            bad[i] ^= 0x10;
            assertThatThrownBy(() -> read(in(bad))).as("byte %s", i).isInstanceOf(IOException.class);
            byte[] cut = Arrays.copyOf(good, i);
            assertThatThrownBy(() -> read(in(cut))).as("cut at %s", i).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void invalidLengthIsRejected() {
        for (int length : new int[] {0, -1, Integer.MIN_VALUE, Integer.MAX_VALUE, Frames.MAX_PAYLOAD + 1}) {
            byte[] bytes = ByteBuffer.allocate(64).putInt(length).array();
            assertThatThrownBy(() -> read(in(bytes)))
                    .hasMessage("frame of " + length + " bytes, 1 to " + Frames.MAX_PAYLOAD + " are allowed");
        }
    }
}
