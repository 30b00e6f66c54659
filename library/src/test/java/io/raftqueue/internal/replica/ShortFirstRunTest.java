package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.log.ClockNote;
import org.junit.jupiter.api.Test;

/** A program may start a node, send with a delay and end, all between two ticks. Without a note, no time would pass then. */
class ShortFirstRunTest {
    @Test
    void theClocksAreNotedAtItsEnd() {
        var node = new LoneCore();
        ReplicaCore core = node.start(new Begin.Standalone());
        for (int i = 0; i < 100 && !core.ready(); i++) {
            node.pass(core, 20);
            node.disk();
            node.endOfBatch(core);
        }

        assertThat(core.ready()).isTrue();
        core.wallClock.close();
        assertThat(core.wallClock.latest()).isNotNull().matches(ClockNote::shared);
    }
}
