package io.raftqueue.spring.internal.declaration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The queue {@code <queue>.handover}, through which instances tell each other about the values of one queue. {@link
 * DeclaredValue} says what they tell. Thread-safe.
 *
 * <p>Each message is named after its text, so the role {@code send} suffices, and only one instance can take it. A <em>note</em>
 * has the format of 0.6.0, whose instances look for notes while the queue has a ready message. A <em>marker</em> stays delayed
 * until it expires, so neither those instances nor an alert notice it.
 */
final class HandoverNotes {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    /** Shorter than the ten minutes after which the alert {@code QueueNobodyTakes} reports a message. */
    private static final Duration NOTE_LIFETIME = Duration.ofMinutes(9);

    /** Less than half of {@link #NOTE_LIFETIME}, because other versions can take a note only after its claim time. */
    static final Duration MAX_CLAIM_TIME = Duration.ofMinutes(4);

    /** Far more than a queue has: a few for each value that was replaced within a day. */
    private static final int MAX_MARKERS = 1_000;

    /** The text of the marker that accompanies a note during its claim time. */
    private static final String CLAIMABLE = "%s may be claimed";

    private final QueueProvider provider;
    private final String queue;
    private final AtomicBoolean mayBrowse;

    /** Whether the queue cannot be used. Repeated refusals would fill the cluster's audit log. */
    private volatile boolean refused;

    /** @param mayBrowse shared by the queues of one instance, so that a token without that role is refused only once */
    HandoverNotes(QueueProvider provider, String declaredQueue, AtomicBoolean mayBrowse) {
        this.provider = provider;
        this.queue = declaredQueue + ".handover";
        this.mayBrowse = mayBrowse;
    }

    /** Leaves a note that only siblings may remove during the claim time. Its delay hides it from the instances of 0.6.0. */
    void leave(String text, Duration claimTime) {
        try {
            notes().sendAll(
                            claimTime.isZero() ? List.of(text) : List.of(CLAIMABLE.formatted(text), text),
                            each -> each.equals(text) ? note(text, claimTime) : marker(each, claimTime));
        } catch (NotAllowedException
                | QueueFullException
                | IllegalArgumentException
                | UnsupportedOperationException e) {
            LOG.warn(
                    "{} stays until another instance starts, because this instance cannot send to queue {}: {}",
                    text,
                    queue,
                    e.getMessage());
        }
    }

    /** Puts back a note that this instance has taken, if its claim time is not over. Returns whether it did. */
    boolean putBackIfClaimable(String text, Duration claimTime) {
        // The role send cannot read, but a send reports whether its name exists. This one expires at once.
        String marker = CLAIMABLE.formatted(text);
        SendResult probe = send(marker, marker(marker, Duration.ofMillis(1)).keepExisting(true));
        boolean claimable = probe != null && probe.status() == SendResult.Status.KEPT;
        if (claimable) {
            var unused = send(text, note(text, claimTime));
        }
        return claimable;
    }

    /** Sends or renews a marker. Returns null if the queue cannot be used. */
    @Nullable
    SendResult mark(String text, Duration lifetime) {
        return send(text, marker(text, lifetime));
    }

    /** Sends or renews a marker whose content {@link #read} returns. */
    void mark(String text, String content, Duration lifetime) {
        var unused = send(content, marker(text, lifetime));
    }

    /** Returns the content of a marker, or null if there is none or the token lacks the role {@code browse}. */
    @Nullable
    String read(String text) {
        MessageStatus<String> marker = find(nameOf(text));
        return marker == null ? null : marker.message().payload();
    }

    private @Nullable SendResult send(String text, SendOptions options) {
        try {
            return refused ? null : notes().submit(text, options);
        } catch (NotAllowedException
                | QueueFullException
                | IllegalArgumentException
                | UnsupportedOperationException e) {
            LOG.debug("queue {} cannot be used", queue, e); // the instance that leaves a note logs the warning
            return null;
        }
    }

    /** Removes the note or marker with this text, and returns whether there was one. */
    boolean take(String text) {
        return takeId(text) != 0;
    }

    /** Like {@link #take}, but returns the id of the removed message, or 0. */
    long takeId(String text) {
        try {
            String name = nameOf(text);
            return refused || isKnownAbsent(name) ? 0 : notes().cancel(name).cancelledId();
        } catch (NotAllowedException | IllegalArgumentException | UnsupportedOperationException e) {
            LOG.debug("queue {} cannot be used", queue, e);
            refused = true;
            return 0;
        }
    }

    /** Removes the markers whose text has this prefix. Does nothing if the token lacks the role {@code browse}. */
    void takeMarkersStartingWith(String prefix) {
        if (refused || !mayBrowse.get()) {
            return;
        }
        try {
            notes().inspect(EnumSet.of(MessageState.DELAYED), 0, MAX_MARKERS).stream()
                    .map(marker -> marker.message().payload())
                    .filter(text -> text.startsWith(prefix))
                    .forEach(this::take);
        } catch (NotAllowedException | IllegalArgumentException | UnsupportedOperationException e) {
            LOG.debug("the markers in queue {} cannot be listed", queue, e);
        }
    }

    /** Whether a read shows that no message has this name. That saves a cancellation, which writes to the cluster's log. */
    private boolean isKnownAbsent(String name) {
        return find(name) == null && mayBrowse.get();
    }

    private @Nullable MessageStatus<String> find(String name) {
        try {
            return mayBrowse.get() ? notes().find(name) : null;
        } catch (NotAllowedException | UnsupportedOperationException e) {
            LOG.debug("queue {} cannot be read, so its notes are found by cancelling them", queue, e);
            mayBrowse.set(false);
            return null;
        }
    }

    private RaftQueue<String> notes() {
        return provider.queue(queue, PayloadCodec.string());
    }

    private static SendOptions note(String text, Duration claimTime) {
        return named(text).delay(claimTime).timeToLive(NOTE_LIFETIME);
    }

    /** A time to live must be longer than the delay. */
    private static SendOptions marker(String text, Duration lifetime) {
        return named(text).delay(lifetime).timeToLive(lifetime.plusMillis(1));
    }

    private static SendOptions named(String text) {
        return SendOptions.none().name(nameOf(text));
    }

    /** A filter may be longer than a name. */
    private static String nameOf(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(UTF_8)).toString();
    }
}
