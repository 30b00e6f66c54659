package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.Frames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.AuthHeader;
import org.jgroups.protocols.PING;
import org.jgroups.util.Digest;
import org.jgroups.util.SeqnoList;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class StackFormatsTest {
    static final String CARRIED = "01" + "0000" + "0001" + "02" + "0000000000000002" + "0000000000000001" + "01" + "01"
            + "5251" + "5251" + "01" + "cafe";
    static final String PING = "01" + "01" + "0000000000000007" + "08" + "0003" + "613a31";

    private static final HexFormat HEX = HexFormat.of();
    private static final Address SENDER = new org.jgroups.util.UUID(1, 2);

    private static ByteBuffer bytes(String hex) {
        return ByteBuffer.wrap(HEX.parseHex(hex));
    }

    @Test
    void goldenBytes() {
        Message message = new BytesMessage(null, HEX.parseHex("cafe"))
                .setSrc(SENDER)
                .setFlag(Message.Flag.OOB)
                .putHeader(Carrier.ID, new CarrierHeader());
        assertThat(HEX.formatHex(MessageFrames.encode(message, null, true).join()))
                .isEqualTo(CARRIED);
        assertThat(MessageFrames.decode(bytes(CARRIED), false).getArray()).isEqualTo(HEX.parseHex("cafe"));

        var ping = new Announcement(Announcement.PING, 7, 8, "a:1");
        assertThat(HEX.formatHex(ping.encode().join())).isEqualTo(PING);
        assertThat(Announcement.decode(bytes(PING))).isEqualTo(ping);
        assertThat(HEX.formatHex(Frames.greeting(Transport.JGROUPS, 7))).isEqualTo("52514a020000000000000007");
    }

    @Test
    void retransmissionRequestsAndDigestsAreTheOnlyObjects() {
        assertThat(roundTrip(new ObjectMessage(null, new SeqnoList(8, 3).add(3, 5)))
                        .<SeqnoList>getObject())
                .containsExactly(3L, 4L, 5L);
        var digest = new Digest(SENDER, 4, 5);
        assertThat(roundTrip(new ObjectMessage(null, digest)).<Object>getObject())
                .isEqualTo(digest);
        assertThatThrownBy(() -> roundTrip(new ObjectMessage(null, Duration.ZERO)))
                .hasMessageContaining("no Java objects");
    }

    @Test
    void frameIsCopiedOnlyForAProtocolThatReadsIt() throws Exception {
        ByteParts frame = ByteParts.of(new byte[] {1}).concat(ByteParts.of(new byte[] {2}));
        var untouched = new FrameMessage(SENDER, frame);
        assertThat(untouched.size()).isEqualTo(new BytesMessage(SENDER, frame.join()).size());
        assertThat(FrameMessage.payloadOf(untouched)).isSameAs(frame);

        assertThat(new FrameMessage(SENDER, frame).copy(true, true).getArray()).containsExactly(1, 2);
        assertThat(Util.streamableToByteBuffer(new FrameMessage(SENDER, frame))).endsWith(1, 2);
        assertThat(FrameMessage.payloadOf(untouched.setArray(new byte[] {3})).join())
                .containsExactly(3);
    }

    @Test
    void shippedStackReadsOnlyItsOwnHeaders() {
        assertThatThrownBy(() -> roundTrip(new EmptyMessage().putHeader((short) 5, new AuthHeader())))
                .hasMessageContaining("AuthHeader");
    }

    private static Message roundTrip(Message message) {
        return MessageFrames.decode(
                ByteBuffer.wrap(MessageFrames.encode(message.setSrc(SENDER), null, false)
                        .join()),
                true);
    }
}
