package io.raftqueue.internal.engine.jgroups.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Transport;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.logging.LogFactory;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.Test;

final class LevelCheckingLogTest {

    @Test
    void raftProtocolsFormatNoMessageOfADisabledLevel() {
        var formatted = new AtomicInteger();
        Object argument = new Object() {
            @Override
            public String toString() {
                return "call " + formatted.incrementAndGet();
            }
        };
        for (Protocol protocol :
                new JGroupsRaft("a", Transport.DIRECT).protocols().subList(1, 3)) {
            protocol.getLog().trace("%s", argument);
            protocol.getLog().debug("%s", argument);
        }
        assertThat(formatted).hasValue(0);
        assertThat(LogFactory.getCustomLogFactory()).isNull();
    }
}
