package io.raftqueue.internal.base.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A reader of a source behaves like that of an array, wherever its window ends. */
@Tag("deterministic")
class WireReaderSourceTest {
    private static WireReader windowed(byte[] bytes, int length) {
        return new WireReader("test", length, (offset, target) -> target.put(bytes, offset, target.remaining()));
    }

    @Test
    void valuesMaySpanTheEndOfTheWindowOrExceedIt() {
        byte[] large = new byte[150_000];
        new Random(1).nextBytes(large);
        for (int padding = (64 << 10) - 40; padding <= 64 << 10; padding++) {
            WireWriter out = new WireWriter(0).putBytes(new byte[padding]);
            out.putVarint(-1)
                    .putLong(7)
                    .putInt(8)
                    .putString("grüße")
                    .putShort(9)
                    .putInt(10);
            byte[] bytes =
                    out.putVarint(large.length).putBytes(large).putByte(11).toByteArray();
            WireReader in = windowed(bytes, bytes.length);
            in.skip(padding);
            assertThat(in.getVarint()).isEqualTo(-1);
            assertThat(in.getLong()).isEqualTo(7);
            assertThat(in.getInt()).isEqualTo(8);
            assertThat(in.getString(10, "text")).isEqualTo("grüße");
            assertThat(in.getShort()).isEqualTo(9);
            WireReader slice = in.slice("slice", 4);
            assertThatThrownBy(in::end).isInstanceOf(MalformedBytesException.class);
            assertThat(in.getBytes("large")).isEqualTo(large);
            assertThat(slice.getInt()).isEqualTo(10);
            assertThat(in.position()).isEqualTo(bytes.length - 1);
            assertThat(in.getByte()).isEqualTo(11);
            in.end();
        }
    }

    @Test
    void errorsNameThePositionInTheWholeInput() {
        WireReader in = windowed(new byte[200_000], 100_003);
        for (int i = 0; i < 25_000; i++) {
            assertThat(in.getInt()).isZero();
        }
        assertThatThrownBy(in::getInt)
                .hasMessage("malformed test: ends too early: 4 bytes wanted, 3 left at byte 100000 of 100003");
    }
}
