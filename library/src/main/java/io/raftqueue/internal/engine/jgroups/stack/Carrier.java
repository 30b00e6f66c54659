package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.engine.net.PeerLinks;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.annotations.ManagedAttribute;
import org.jgroups.fork.ForkProtocolStack;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/** The protocol that sends a node's peer frames as JGroups messages. All other messages pass through it. */
abstract class Carrier extends Protocol implements PeerLinks {
    static final short ID = 21073;

    @ManagedAttribute(description = "Messages sent to other nodes")
    private final LongAdder sentMessages = new LongAdder();

    @ManagedAttribute(description = "Messages received from other nodes")
    private final LongAdder receivedMessages = new LongAdder();

    private volatile Runnable onDisconnect = () -> {};

    Carrier() {
        MessageFrames.registerClasses();
        id = ID;
    }

    /** Sets what runs when a channel other than a fork begins to disconnect, whoever closes it. */
    final void onDisconnect(Runnable action) {
        onDisconnect = action;
    }

    final void sendDown(Message message) {
        sentMessages.increment();
        down_prot.down(message.putHeader(ID, new CarrierHeader()));
    }

    /** Called when the node has stopped, while the stack can still send. */
    void leave() {}

    /** Handles a message of another node's carrier. */
    abstract void receive(Message message, ByteBuffer payload);

    @Override
    public final @Nullable Object up(Message message) {
        if (message.getHeader(ID) == null) {
            return up_prot.up(message);
        }
        if (message.hasArray() && message.getLength() > 0) {
            receivedMessages.increment();
            receive(message, ByteBuffer.wrap(message.getArray(), message.getOffset(), message.getLength()));
        }
        return null;
    }

    @Override
    public @Nullable Object down(Event event) {
        // All channels of a fork stack send this event, and it does not say which one did.
        if (event.getType() == Event.DISCONNECT && !(stack instanceof ForkProtocolStack)) {
            onDisconnect.run();
            leave();
        }
        return down_prot.down(event);
    }
}
