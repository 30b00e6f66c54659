package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After a downgrade from a newer format, the node reports the incompatibility and leaves the data unchanged. */
@Tag("deterministic")
class NewerReleaseDirectoryTest {
    private static final byte[] NEWER = {(byte) (CommandCodec.LEVEL + 1), 1, 1};

    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Bootstrap());
    private final long next;

    NewerReleaseDirectoryTest() {
        node.advance(core, 500);
        next = core.log.lastIndex() + 1;
        core.log.append(List.of(new Entry(next, core.log.term(), false, 1, NEWER)));
    }

    @Test
    void snapshotOfNewerReleaseIsRejected() {
        core.log.publish(core.log.draftSnapshot(
                new StoredSnapshot(next, core.log.term(), 1, EncodedState.of(NEWER), new byte[0])));
        node.disk = node.disk.killed();

        assertThatThrownBy(() -> node.start(new Begin.Bootstrap()))
                .hasMessageStartingWith("this release cannot read the snapshot of entry " + next
                        + ", which another one wrote: start that release, or a newer one");
    }

    @Test
    void commandOfNewerReleaseIsRejected() {
        node.disk = node.disk.killed();
        ReplicaCore restarted = node.start(new Begin.Bootstrap());

        assertThatThrownBy(() -> node.advance(restarted, 500))
                .hasMessageStartingWith("this release cannot read entry " + next + ", which another one wrote");
        assertThat(restarted.log.entry(next).payload()).isEqualTo(NEWER);
    }
}
