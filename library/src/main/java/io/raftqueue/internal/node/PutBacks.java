package io.raftqueue.internal.node;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Returns the unused messages of one take to their queue. */
final class PutBacks {
    private static final Logger LOG = LoggerFactory.getLogger(PutBacks.class);

    private PutBacks() {}

    /** The future completes when the messages are back. */
    static CompletableFuture<Void> submit(ReplicatedQueue<?> queue, List<FetchedMessage> taken) {
        var done = new CompletableFuture<Void>();
        queue.node.consumers.putBack(taken, returned -> {
            if (returned) {
                done.complete(null);
            } else {
                done.completeExceptionally(
                        new OutcomeUnknownException("whether " + taken.size() + " messages are back in queue "
                                + queue.name() + " is not known: the response was lost, or the node has stopped"));
            }
        });
        return done;
    }

    /** Like {@link #submit}, but waits up to the call timeout, so that a subsequent size includes the messages. */
    static CompletableFuture<Void> submitAndWait(ReplicatedQueue<?> queue, List<FetchedMessage> taken) {
        CompletableFuture<Void> returned = submit(queue, taken);
        CompletableFuture<Void> wait = returned.copy();
        Future<?> end = queue.node.threads.timer.schedule(
                () -> wait.cancel(false), queue.timeout().toNanos(), TimeUnit.NANOSECONDS);
        try {
            wait.join();
        } catch (CompletionException | CancellationException e) {
            LOG.debug("messages are still being returned to queue {}", queue.name(), e);
        } finally {
            end.cancel(false);
        }
        return returned;
    }
}
