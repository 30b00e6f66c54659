package io.raftqueue.spring.internal.declaration;

import io.raftqueue.RaftQueueException;
import io.raftqueue.SendResult;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance's part in the handover of a setting or a filter. The cluster records neither who has set a value nor who declares
 * it, so instances exchange {@link HandoverNotes}. Siblings are instances that declare the same value. Thread-safe.
 *
 * <ol>
 *   <li>An instance that replaces a value leaves a marker, from which siblings that start later learn that they must hand over too.
 *   <li>When such an instance stops, it leaves a note.
 *   <li>A running sibling claims the note by removing it, and leaves it again when it stops. A killed sibling claims nothing.
 *   <li>Once the claim time is over, an instance that declares another value takes the note, and applies its own value.
 *   <li>That instance leaves a marker, with which a sibling that was cut off during the claim time gets its value back.
 * </ol>
 */
final class DeclaredValue {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    /** The lifetime of a replacement marker. A sibling that starts later learns of the replacement when it claims a note. */
    private static final Duration REPLACEMENT_LIFETIME = Duration.ofDays(1);

    /** How long a sibling that was cut off can get its value back. */
    private static final Duration TAKEOVER_LIFETIME = Duration.ofMinutes(20);

    private final HandoverNotes notes;
    private final String subject;
    private final String value;

    /** Whether this instance or a sibling has replaced a value that another version of the application may want back. */
    private volatile boolean contested;

    private volatile boolean claimed;

    /** The id of the marker that this instance has left when it replaced a value, or 0. */
    private volatile long markerId;

    /** Whether a sibling had already left that marker. */
    private volatile boolean markedBefore;

    /** @param subject what precedes a value in the text of a note */
    DeclaredValue(HandoverNotes notes, String subject, String value) {
        this.notes = notes;
        this.subject = subject;
        this.value = value;
    }

    /** Instances of different releases compare this text. */
    private String note(String released) {
        return subject + released;
    }

    /** Releases a value only to the instances that declare the former one. Instances of different releases compare this text. */
    private String noteForSiblings(String released, String former) {
        return note(released) + " instead of " + former;
    }

    private String replacementMarker(String replacing) {
        return note(replacing) + " has replaced another value";
    }

    private String alternativeMarker(String actual) {
        return note(actual) + " is not declared by all";
    }

    private String reversalMarker() {
        return note(value) + " is about to be reverted";
    }

    /** Whether this instance must leave a note when it stops. Does not block. */
    boolean isContested() {
        return contested;
    }

    /** Whether this instance has removed a sibling's note. Does not block. */
    boolean hasClaimed() {
        return claimed;
    }

    /** Removes what concerns a value that this instance is about to replace, because a note must not outlive its value. */
    void beforeReplacing(String former) {
        contested = true;
        withoutFailing(() -> {
            notes.take(note(former));
            notes.take(noteForSiblings(former, value));
            notes.take(noteForSiblings(value, former));
            notes.take(note(value));
            markReplacement(former);
        });
    }

    private void markReplacement(String former) {
        notes.take(replacementMarker(former));
        SendResult marker = notes.mark(replacementMarker(value), REPLACEMENT_LIFETIME);
        if (marker != null) {
            markedBefore = markedBefore || (marker.replacedId() != 0 && marker.replacedId() != markerId);
            markerId = marker.id();
        }
    }

    /** Learns whether a sibling has replaced another value, when this instance starts and finds its value in the cluster. */
    void join() {
        withoutFailing(() -> {
            if (!contested && notes.take(replacementMarker(value))) {
                contested = true;
                notes.mark(replacementMarker(value), REPLACEMENT_LIFETIME);
            }
            claim(false);
        });
    }

    /**
     * Keeps the instances of other versions from getting their value back in place of {@code actual}, because the instance that
     * started last decides.
     */
    void cancelReturnsFrom(String actual) {
        withoutFailing(() -> notes.takeMarkersStartingWith(noteForSiblings(actual, "")));
    }

    /** A declaration is applied even if the queue of its notes is unavailable, such as in a cluster of an old release. */
    private void withoutFailing(Runnable exchange) {
        try {
            exchange.run();
        } catch (RaftQueueException e) {
            LOG.debug("the handover notes for {} are unavailable", note(value), e);
        }
    }

    /**
     * Keeps the value for this instance if a sibling has stopped, or has failed to start.
     *
     * @param ready whether this instance has started; one that may fail too must not prevent the reversal
     */
    void claim(boolean ready) {
        if (notes.take(note(value))) {
            contested = true;
            claimed = true;
        }
        if (ready && contested) {
            notes.take(reversalMarker());
        }
    }

    /** Releases the value, unless a sibling claims it within this time. */
    void handOver(Duration claimTime) {
        notes.leave(note(value), claimTime);
    }

    /**
     * Releases an interim value that this instance has put in place of its own. A sibling replaces it, and any other instance does
     * so after the claim time.
     *
     * @param successors the values that the other instances may declare
     */
    void handOver(String interim, List<String> successors, Duration claimTime) {
        notes.mark(noteForSiblings(interim, value), TAKEOVER_LIFETIME);
        successors.forEach(successor -> notes.mark(noteForSiblings(successor, value), TAKEOVER_LIFETIME));
        notes.leave(note(interim), claimTime);
    }

    /** Records for a while that some instance declares the alternative instead of this value of the cluster. */
    void reportAlternative(String actual, String alternative, Duration lifetime) {
        withoutFailing(() -> notes.mark(alternativeMarker(actual), alternative, lifetime));
    }

    /** Returns what another instance has recently declared instead of this instance's value, or null. */
    @Nullable
    String alternative() {
        return notes.read(alternativeMarker(value));
    }

    /** Returns whether the cluster's value has been released. The caller must then apply this instance's value. */
    boolean takeOver(String actual, Duration claimTime) {
        boolean regained = notes.take(noteForSiblings(actual, value));
        boolean released = notes.take(note(actual)) && (regained || !notes.putBackIfClaimable(note(actual), claimTime));
        if (!regained && !released) {
            return false;
        }
        contested = true;
        withoutFailing(() -> {
            if (!regained) {
                notes.mark(noteForSiblings(value, actual), TAKEOVER_LIFETIME);
            }
            markReplacement(actual);
        });
        return true;
    }

    /** After a failed start, asks the siblings to keep the value. Returns false if no sibling is known to have started. */
    boolean announceReversal() {
        return markerId != 0
                && (notes.takeId(replacementMarker(value)) != markerId || markedBefore)
                && notes.mark(reversalMarker(), TAKEOVER_LIFETIME) != null;
    }

    /** Returns whether a sibling has claimed the value since {@link #announceReversal}. */
    boolean isKeptBySibling() {
        boolean kept = !notes.take(reversalMarker());
        if (kept) {
            notes.mark(replacementMarker(value), REPLACEMENT_LIFETIME);
        }
        return kept;
    }

    /** A restored value may be an operator's, so it is released only to the siblings. */
    void onReverted(String restored) {
        notes.leave(noteForSiblings(restored, value), Duration.ZERO);
    }
}
