package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.log.EncodedState;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jgroups.raft.StateMachine;

/** The state for {@code RaftHandle.stateMachine()}. Read-only: a change here would reach no other node. */
record AppliedState(HostNode node) implements StateMachine {
    @Override
    public byte[] apply(byte[] data, int offset, int length, boolean serializeResponse) {
        throw new UnsupportedOperationException("a command is applied once it is committed: use RaftHandle.setAsync");
    }

    /** Writes the length, then the state in the format of a snapshot. */
    @Override
    public void writeContentTo(DataOutput out) throws IOException {
        EncodedState state = node.state().join();
        out.writeInt(state.size());
        try {
            state.writeTo((bytes, count) -> {
                try {
                    out.write(bytes, 0, count);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public void readContentFrom(DataInput in) {
        throw new UnsupportedOperationException("a state comes from the leader, or from the node's directory");
    }
}
