package io.raftqueue.internal.engine.queue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the members and consumers to which the messages of a {@link MessageTable} were delivered, so that a row needs
 * only the number. The numbers differ between members, and never leave the table.
 */
final class Recipients {
    /** With the longest consumer name. */
    private static final int RECIPIENT_BYTES = 320;

    /** What an unused number still takes in the three collections, which do not shrink. */
    private static final int UNUSED_BYTES = 36;

    /** Fewer unused numbers are not worth new collections. */
    private static final int MAX_UNUSED = 8;

    /** See {@link TrackedMessage#holder} and {@link TrackedMessage#consumer}. */
    record Recipient(@Nullable UUID holder, @Nullable String consumer) {}

    /** Has the number 0, and fills the unused ones. */
    private static final Recipient NONE = new Recipient(null, null);

    private static final class Usage {
        private final int number;
        private int rows;

        Usage(int number) {
            this.number = number;
        }
    }

    /** Never iterated. */
    private Map<Recipient, Usage> usages = new LinkedHashMap<>(2);

    private List<Recipient> byNumber = new ArrayList<>(List.of(NONE));
    private ArrayDeque<Integer> unused = new ArrayDeque<>(0);

    /** Counts a row for the recipient of this message, and returns its number. */
    int acquire(TrackedMessage message) {
        if (message.holder == null && message.consumer == null) {
            return 0;
        }
        Usage usage = usages.computeIfAbsent(new Recipient(message.holder, message.consumer), this::assignNumber);
        usage.rows++;
        return usage.number;
    }

    private Usage assignNumber(Recipient recipient) {
        if (unused.isEmpty()) {
            byNumber.add(recipient);
            return new Usage(byNumber.size() - 1);
        }
        int number = unused.pop();
        byNumber.set(number, recipient);
        return new Usage(number);
    }

    /** Undoes {@link #acquire}. */
    void release(TrackedMessage message) {
        if (message.holder == null && message.consumer == null) {
            return;
        }
        Recipient recipient = new Recipient(message.holder, message.consumer);
        Usage usage = Objects.requireNonNull(usages.get(recipient));
        if (--usage.rows == 0) {
            usages.remove(recipient);
            byNumber.set(usage.number, NONE);
            unused.push(usage.number);
        }
        if (usages.isEmpty() && unused.size() > MAX_UNUSED) {
            usages = new LinkedHashMap<>(2);
            byNumber = new ArrayList<>(List.of(NONE));
            unused = new ArrayDeque<>(0);
        }
    }

    /** Returns a view of the recipients by number. */
    List<Recipient> byNumber() {
        return byNumber;
    }

    long heapBytes() {
        return (long) RECIPIENT_BYTES * usages.size() + (long) UNUSED_BYTES * Math.max(0, unused.size() - MAX_UNUSED);
    }
}
