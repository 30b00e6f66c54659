package io.raftqueue.internal.net;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Engine;
import io.raftqueue.internal.queue.CommandCodec;
import org.junit.jupiter.api.Test;

class KeepAliveTest {
    /** Fails once the format level is too high to be told from the first byte of another protocol. */
    @Test
    void theOtherEngineIsRecognizedAtTheCurrentFormatLevel() {
        assertThatThrownBy(() -> KeepAlive.checkEngine(Engine.JGROUPS_RAFT, (byte) CommandCodec.LEVEL))
                .isInstanceOf(OtherEngineException.class);
    }
}
