package io.raftqueue.internal.http.json;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The headers whose names start with a colon, which {@link io.raftqueue.SendOptions} does not accept as headers. */
public final class ReservedHeaders {
    public static final String GROUP = ":group";
    public static final String PRIORITY = ":priority";
    public static final String NAME = ":name";

    /** These are fields of a message in JSON, and options of a send. */
    public static final Set<String> OPTIONS = Set.of(GROUP, PRIORITY, NAME);

    /** These only describe a message: its SQS attributes, and where a dead letter came from. A copy keeps them. */
    private static final Set<String> DESCRIPTIVE = Set.of(":types", ":tenant", ":dedup", ":trace", ":origin", ":error");

    private ReservedHeaders() {}

    /** Returns the priority in a header; 0 if it is missing or malformed. */
    public static int priority(@Nullable String header) {
        return header == null || header.length() != 1 ? 0 : Math.max(0, "0123456789".indexOf(header.charAt(0)));
    }

    /**
     * Removes the reserved headers that a copy of a message keeps, and returns them. They are sent as headers of the
     * payload, through the raw codec.
     */
    public static Map<String, String> extractDescriptive(Map<String, String> headers) {
        var descriptive = new HashMap<>(headers);
        descriptive.keySet().retainAll(DESCRIPTIVE);
        headers.keySet().removeAll(descriptive.keySet());
        return descriptive;
    }
}
