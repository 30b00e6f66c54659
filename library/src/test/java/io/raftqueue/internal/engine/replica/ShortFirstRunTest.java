package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An application may start a node, send a delayed message and exit between two ticks. Without a clock checkpoint, the
 * downtime would not count toward the delay.
 */
@Tag("deterministic")
class ShortFirstRunTest {
    @Test
    void clockCheckpointIsWrittenOnClose() {
        var node = new IsolatedCore();
        ReplicaCore core = node.start(new Begin.Standalone());
        for (int i = 0; i < 100 && !core.ready(); i++) {
            node.advance(core, 20);
            node.runDiskTasks();
            node.endOfBatch(core);
        }

        assertThat(core.ready()).isTrue();
        core.wallClock.close();
        assertThat(core.wallClock.latest()).isNotNull().matches(ClockCheckpoint::shared);
    }
}
