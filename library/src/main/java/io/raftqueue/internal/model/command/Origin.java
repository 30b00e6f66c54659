package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.ReservedHeaders;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The history of a message that was moved to a dead-letter queue. It is stored in a reserved header, as the four
 * components separated by spaces.
 *
 * @param queue the queue that it was first sent to
 * @param id its id there
 * @param deliveries its delivery count over all earlier queues
 * @param source the queue that it was last moved from
 */
public record Origin(String queue, long id, long deliveries, String source) {
    private static final Pattern ID = Pattern.compile("[0-9]{1,18}");
    private static final Pattern DELIVERIES = Pattern.compile("[0-9]{1,17}");

    /** The error of a dead letter whose last delivery failed without one. */
    public static final String NO_ERROR = "its worker gave no reason, or its last lease expired before it was settled";

    /** Returns the origin in these headers, or null if they have no valid one. */
    public static @Nullable Origin of(Map<String, String> headers) {
        String header = headers.get(ReservedHeaders.ORIGIN);
        String[] parts = header == null ? new String[0] : header.split(" ", -1);
        boolean valid = parts.length == 4
                && Name.isValid(parts[0])
                && ID.matcher(parts[1]).matches()
                && DELIVERIES.matcher(parts[2]).matches()
                && Name.isValid(parts[3]);
        return valid ? new Origin(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), parts[3]) : null;
    }

    /** Returns the last error of a dead letter that was moved or imported to another queue; null for other messages. */
    public static @Nullable String error(Map<String, String> headers) {
        String error = headers.get(ReservedHeaders.ERROR);
        return error == null && of(headers) != null ? NO_ERROR : error;
    }

    /** Returns the origin of a message with these headers after it is moved from {@code source}. */
    public static Origin afterMove(Map<String, String> headers, String source, long id, int deliveries) {
        Origin earlier = of(headers);
        return earlier == null
                ? new Origin(source, id, deliveries, source)
                : new Origin(earlier.queue, earlier.id, earlier.deliveries + deliveries, source);
    }

    /**
     * Returns the headers with which a client's message is stored. A redrive delivers a message to its source, so a client
     * that may not send to that queue cannot name it: the queue that it sends to takes that place.
     */
    public static Map<String, String> permitted(
            Map<String, String> headers, String target, Predicate<String> maySendTo) {
        Origin claimed = of(headers);
        if (claimed == null || maySendTo.test(claimed.source)) {
            return headers;
        }
        var changed = new TreeMap<>(headers);
        changed.put(ReservedHeaders.ORIGIN, new Origin(claimed.queue, claimed.id, claimed.deliveries, target).header());
        return changed;
    }

    public String header() {
        return queue + " " + id + " " + deliveries + " " + source;
    }
}
