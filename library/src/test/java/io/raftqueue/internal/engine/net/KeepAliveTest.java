package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Transport;
import io.raftqueue.internal.model.command.CommandCodec;
import org.junit.jupiter.api.Test;

class KeepAliveTest {
    /** Fails once the format level is too high to be told from the first byte of another protocol. */
    @Test
    void theOtherTransportIsRecognizedAtTheCurrentFormatLevel() {
        assertThatThrownBy(() -> KeepAlive.checkTransport(Transport.JGROUPS, (byte) CommandCodec.LEVEL))
                .isInstanceOf(OtherTransportException.class);
    }
}
