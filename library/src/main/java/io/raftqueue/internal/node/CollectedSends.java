package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects the messages that are sent with an ack, or to several queues in one step. */
final class CollectedSends implements Sends {
    private final ReplicatedNode node;
    private final boolean withAck;

    @GuardedBy("this")
    private final List<SendingCommand.TargetedSend> all = new ArrayList<>();

    @GuardedBy("this")
    private boolean finished;

    private CollectedSends(ReplicatedNode node, boolean withAck) {
        this.node = node;
        this.withAck = withAck;
    }

    /** Returns the messages that the user's callback adds. */
    static List<SendingCommand.TargetedSend> collect(ReplicatedNode node, boolean withAck, Consumer<Sends> callback) {
        var collected = new CollectedSends(node, withAck);
        callback.accept(collected);
        return collected.all();
    }

    /** Returns why these messages are too large for one step, or null. */
    static @Nullable String excess(List<SendingCommand.TargetedSend> sends) {
        long bytes = sends.stream().mapToLong(item -> item.message().size()).sum();
        return bytes > SizeLimit.MAX_BATCH_BYTES
                ? "nothing was sent: the sends have " + bytes + " bytes in all, more than the limit of "
                        + SizeLimit.MAX_BATCH_BYTES
                : null;
    }

    /** Stops accepting messages, and returns those collected. */
    private synchronized List<SendingCommand.TargetedSend> all() {
        finished = true;
        return List.copyOf(all);
    }

    @Override
    public <U> Sends send(RaftQueue<U> to, U payload) {
        return send(to, payload, SendOptions.none());
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public <U> Sends send(RaftQueue<U> to, U payload, SendOptions options) {
        if (!(to instanceof ReplicatedQueue<U> queue) || queue.node != node) {
            throw new IllegalArgumentException(to + " is not a queue of " + node
                    + (withAck
                            ? ": messages sent with an ack must go through the node that leased the message"
                            : ": messages sent in one step must go through the same node or client"));
        }
        SendingCommand.TargetedSend message = queue.sendCommands.targeted(payload, options, withAck);
        synchronized (this) {
            if (finished) {
                throw new IllegalStateException("not sent to " + to
                        + ": the callback that collects the sends has returned; add all messages before it "
                        + "returns");
            }
            all.add(message);
        }
        return this;
    }
}
