package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.internal.base.wire.WireReader;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The wire format is pinned byte for byte: change the version when it changes. */
@Tag("deterministic")
class RaftMessageCodecTest {
    private static final UUID CLUSTER = new UUID(0xC1, 0xC2);
    private static final UUID FROM = new UUID(0xA1, 0xA2);
    private static final UUID TO = new UUID(0xB1, 0xB2);
    private static final String ADDRESSES = "01" + "00000000000000c100000000000000c2"
            + "00000000000000a100000000000000a2" + "00000000000000b100000000000000b2";

    static Stream<Arguments> messages() {
        Entry command = new Entry(9, 3, false, 77, new byte[] {1, 2, 3});
        Entry noOp = new Entry(10, 3, true, 78, InternalEntryCodec.noOp());
        return Stream.of(
                golden("01", new RaftMessage.PreVoteRequest(5, 6, 7), "000000000000000600000000" + "00000007"),
                golden("02", new RaftMessage.PreVoteResponse(5, 6, true), "000000000000000601"),
                golden("03", new RaftMessage.VoteRequest(5, 6, 7, false), "0000000000000006000000000000000700"),
                golden("04", new RaftMessage.VoteResponse(5, true), "01"),
                golden(
                        "05",
                        new RaftMessage.AppendRequest(5, 8, 2, 6, 99, List.of(command, noOp)),
                        "0000000000000008" + "0000000000000002" + "0000000000000006" + "0000000000000063" + "00000002"
                                + "0000000000000003" + "00" + "000000000000004d" + "00000003" + "010203"
                                + "0000000000000003" + "01" + "000000000000004e" + "00000002" + "0100"),
                golden("06", new RaftMessage.AppendResponse(5, 6, 7), "00000000000000060000000000000007"),
                golden(
                        "07",
                        new RaftMessage.AppendRejected(5, 6, 7, 8),
                        "000000000000000600000000000000070000000000000008"),
                golden("08", new RaftMessage.Heartbeat(5, 6, 7, 8), "000000000000000600000000000000070000000000000008"),
                golden(
                        "09",
                        new RaftMessage.HeartbeatResponse(5, 6, 7, 8),
                        "000000000000000600000000000000070000000000000008"),
                golden("0a", new RaftMessage.TimeoutNow(5), ""),
                golden("0b", new RaftMessage.ReadRequest(5, -1), "ffffffffffffffff"),
                golden("0c", new RaftMessage.ReadResponse(5, 6, 7), "00000000000000060000000000000007"),
                golden("0d", new RaftMessage.VoteWithLog(5, 6, 7), "00000000000000060000000000000007"));
    }

    private static Arguments golden(String tag, RaftMessage message, String body) {
        return Arguments.of(message, "01" + tag + ADDRESSES + "0000000000000005" + body);
    }

    static byte[] encode(Envelope envelope) {
        return RaftMessageCodec.encodeParts(envelope).join();
    }

    static Envelope decode(byte[] bytes) {
        return RaftMessageCodec.decode(new WireReader("message", bytes));
    }

    static List<byte[]> goldenBytes() {
        return messages().map(a -> HexFormat.of().parseHex((String) a.get()[1])).toList();
    }

    @Test
    void everyMessageIsPinned() {
        assertThat(messages().<Class<?>>map(message -> message.get()[0].getClass()))
                .containsExactlyInAnyOrder(RaftMessage.class.getPermittedSubclasses());
    }

    @ParameterizedTest
    @MethodSource("messages")
    void encodingMatchesGoldenBytes(RaftMessage message, String hex) {
        byte[] bytes = encode(new Envelope(CLUSTER, FROM, TO, message));
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(hex);
        Envelope decoded = decode(bytes);
        assertThat(encode(decoded)).isEqualTo(bytes);
        assertThat(decoded.message()).usingRecursiveComparison().isEqualTo(message);
    }

    @ParameterizedTest
    @MethodSource("messages")
    void truncatedOrPaddedInputIsRejected(RaftMessage message, String hex) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> decode(truncated)).isInstanceOf(IllegalArgumentException.class);
        }
        byte[] longer = Arrays.copyOf(bytes, bytes.length + 1);
        assertThatThrownBy(() -> decode(longer)).hasMessageContaining("after the end");
    }

    @Test
    void unknownVersionAndTagAreRejected() {
        assertThatThrownBy(() -> decode(new byte[] {2, 1})).hasMessageContaining("version 2");
        byte[] bytes = encode(new Envelope(null, FROM, TO, new RaftMessage.TimeoutNow(1)));
        bytes[1] = 77;
        assertThatThrownBy(() -> decode(bytes)).hasMessageContaining("tag 77");
    }

    @Test
    void envelopeWithoutClusterIdRoundTrips() {
        Envelope e = new Envelope(null, FROM, TO, new RaftMessage.AppendResponse(1, 2, 3));
        assertThat(decode(encode(e))).isEqualTo(e);
    }

    @Test
    void corruptedInputIsDecodedOrRejected() {
        SplittableRandom random = new SplittableRandom(7);
        List<byte[]> all = goldenBytes();
        for (int i = 0; i < 100_000; i++) {
            byte[] bytes = all.get(random.nextInt(all.size())).clone();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            Throwable t = catchThrowable(() -> decode(bytes));
            assertThat(t == null || t instanceof IllegalArgumentException)
                    .as("%s", t)
                    .isTrue();
        }
    }

    @Test
    void internalEntriesArePinned() {
        Configuration c = new Configuration(
                CLUSTER, List.of(new Member("n1", FROM, "h:1", "h:2", true), new Member("ñ", TO, "", "", false)));
        byte[] bytes = InternalEntryCodec.encode(c);
        assertThat(HexFormat.of().formatHex(bytes))
                .isEqualTo("0101" + "00000000000000c100000000000000c2" + "0002"
                        + "00000000000000a100000000000000a2" + "01" + "00026e31" + "0003683a31" + "0003683a32"
                        + "00000000000000b100000000000000b2" + "00" + "0002c3b1" + "0000" + "0000");
        assertThat(InternalEntryCodec.decode(bytes)).isEqualTo(c);
        assertThat(InternalEntryCodec.decode(InternalEntryCodec.noOp())).isNull();
        assertThat(InternalEntryCodec.wallClockOffset(InternalEntryCodec.noOp()))
                .isEqualTo(-1);
        assertThat(InternalEntryCodec.wallClockOffset(bytes)).isEqualTo(-1);
        byte[] wallClock = HexFormat.of().parseHex("01020000000005265c00");
        assertThat(InternalEntryCodec.wallClockNoOp(86_400_000, false)).isEqualTo(wallClock);
        assertThat(InternalEntryCodec.decode(wallClock)).isNull();
        assertThat(InternalEntryCodec.wallClockOffset(wallClock)).isEqualTo(86_400_000);
        assertThat(InternalEntryCodec.marksRestore(wallClock)).isFalse();
        byte[] restored = HexFormat.of().parseHex("01030000000005265c00");
        assertThat(InternalEntryCodec.wallClockNoOp(86_400_000, true)).isEqualTo(restored);
        assertThat(InternalEntryCodec.decode(restored)).isNull();
        assertThat(InternalEntryCodec.wallClockOffset(restored)).isEqualTo(86_400_000);
        assertThat(InternalEntryCodec.marksRestore(restored)).isTrue();
        assertThat(InternalEntryCodec.restoredAt(restored)).isZero();
        byte[] restoredAt = HexFormat.of().parseHex("01040000000005265c000000000000000009");
        assertThat(InternalEntryCodec.restoredAtNoOp(86_400_000, 9)).isEqualTo(restoredAt);
        assertThat(InternalEntryCodec.decode(restoredAt)).isNull();
        assertThat(InternalEntryCodec.wallClockOffset(restoredAt)).isEqualTo(86_400_000);
        assertThat(InternalEntryCodec.marksRestore(restoredAt)).isTrue();
        assertThat(InternalEntryCodec.restoredAt(restoredAt)).isEqualTo(9);
        assertThatThrownBy(() -> InternalEntryCodec.decode(new byte[] {2, 0})).hasMessageContaining("version 2");
        assertThatThrownBy(() -> InternalEntryCodec.decode(Arrays.copyOf(bytes, bytes.length - 1)))
                .hasMessageContaining("too early");
    }
}
