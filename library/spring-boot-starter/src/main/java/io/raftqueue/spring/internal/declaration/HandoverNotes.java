package io.raftqueue.spring.internal.declaration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;

/**
 * The notes by which a stopping instance releases the values that it has given a queue. The cluster does not record who made a
 * change, so only a note lets a running instance tell an abandoned value from an operator's. Thread-safe.
 *
 * <p>A note is a named message, so that the role {@code send} suffices and only one instance can take it.
 */
final class HandoverNotes {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    /** Outlasts the time between two comparisons, also with thousands of declarations. */
    private static final Duration LIFETIME = Duration.ofMinutes(20);

    private final QueueProvider provider;
    private final String queue;

    /** Repeated refusals would fill the cluster's audit log. */
    private volatile boolean refused;

    HandoverNotes(QueueProvider provider, String declaredQueue) {
        this.provider = provider;
        this.queue = declaredQueue + ".handover";
    }

    void leave(String value) {
        try {
            notes().send(value, SendOptions.none().name(nameOf(value)).timeToLive(LIFETIME));
        } catch (NotAllowedException
                | QueueFullException
                | IllegalArgumentException
                | UnsupportedOperationException e) {
            LOG.warn(
                    "{} stays until another instance starts, because this instance cannot send to queue {}: {}",
                    value,
                    queue,
                    e.getMessage());
        }
    }

    /** Removes the note for this value, and returns whether there was one. */
    boolean take(String value) {
        try {
            // Unlike a cancellation, reading the size writes nothing to the cluster's log.
            return !refused
                    && notes().size() > 0
                    && notes().cancel(nameOf(value)).cancelled();
        } catch (NotAllowedException | IllegalArgumentException | UnsupportedOperationException e) {
            LOG.debug("queue {} cannot be used", queue, e); // the instance that leaves a note logs the warning
            refused = true;
            return false;
        }
    }

    private RaftQueue<String> notes() {
        return provider.queue(queue, PayloadCodec.string());
    }

    /** A filter may be longer than a name. */
    private static String nameOf(String value) {
        return UUID.nameUUIDFromBytes(value.getBytes(UTF_8)).toString();
    }
}
