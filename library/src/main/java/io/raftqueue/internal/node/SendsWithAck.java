package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.internal.queue.SendingCommand;
import java.util.ArrayList;
import java.util.List;

/** Collects the messages that are sent with an ack. */
final class SendsWithAck implements Sends {
    /** The limit for all payloads together. */
    static final long MAX_BYTES = 16 << 20;

    private final ReplicatedNode node;

    @GuardedBy("this")
    private final List<SendingCommand.TargetedSend> all = new ArrayList<>();

    @GuardedBy("this")
    private boolean finished;

    SendsWithAck(ReplicatedNode node) {
        this.node = node;
    }

    /** Stops accepting messages, and returns those collected. */
    synchronized List<SendingCommand.TargetedSend> all() {
        finished = true;
        return List.copyOf(all);
    }

    @Override
    public <U> Sends send(RaftQueue<U> to, U payload) {
        return send(to, payload, SendOptions.none());
    }

    @Override
    public <U> Sends send(RaftQueue<U> to, U payload, SendOptions options) {
        if (!(to instanceof ReplicatedQueue<U> queue) || queue.node != node) {
            throw new IllegalArgumentException(to + " is not a queue of " + node
                    + ": messages sent with an ack must go through the node that leased the message");
        }
        SendingCommand.TargetedSend message = queue.to(payload, options);
        synchronized (this) {
            if (finished) {
                throw new IllegalStateException("not sent to " + to
                        + ": the callback that collects the ack's sends has returned; add all messages before it "
                        + "returns");
            }
            all.add(message);
        }
        return this;
    }
}
