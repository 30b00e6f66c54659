package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.wire.ByteParts;
import java.io.DataOutput;
import java.io.IOException;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Message;

/**
 * A message whose array is assembled only if a protocol asks for it. The parts of a frame refer to log entries, and a
 * copy of a large batch for each follower would not fit the heap's budget. Not thread-safe.
 */
final class FrameMessage extends BytesMessage {
    private final ByteParts frame;

    FrameMessage(Address to, ByteParts frame) {
        super(to);
        this.frame = frame;
        this.length = frame.size();
    }

    /** Returns the array payload of any message, without copying it. */
    static ByteParts payloadOf(Message message) {
        return message instanceof FrameMessage lazy && lazy.isInParts()
                ? lazy.frame
                : ByteParts.of(message.getArray(), message.getOffset(), message.getLength());
    }

    private boolean isInParts() {
        return array == null && length > 0;
    }

    private void assemble() {
        if (isInParts()) {
            array = frame.join();
        }
    }

    @Override
    public boolean hasPayload() {
        return isInParts() || super.hasPayload();
    }

    @Override
    protected int payloadSize() {
        return Integer.BYTES + length;
    }

    @Override
    public byte[] getArray() {
        assemble();
        return super.getArray();
    }

    @Override
    public byte[] getBytes() {
        assemble();
        return super.getBytes();
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals") // the signature is JGroups'
    public <T> T getObject(ClassLoader loader) {
        assemble();
        return super.getObject(loader);
    }

    @Override
    protected Message copyPayload(Message copy) {
        assemble();
        return super.copyPayload(copy);
    }

    @Override
    public void writePayload(DataOutput out) throws IOException {
        assemble();
        super.writePayload(out);
    }
}
