package io.raftqueue.internal.http.sqs;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The headers in which a stored message keeps what only SQS has. They are stored data, so they must not change. */
final class ReservedHeaders {
    /** The types of the attributes that are not plain strings, as a form: {@code count=Number&logo=Binary.png}. */
    static final String TYPES = ":types";

    /** The {@code MessageGroupId} in a standard queue, where it must not hold other messages back. */
    static final String TENANT = ":tenant";

    /** The {@code MessageDeduplicationId}, if the idempotency key is a hash of it and the group. */
    static final String DEDUPLICATION_ID = ":dedup";

    /** The {@code AWSTraceHeader}. */
    static final String TRACE = ":trace";

    private ReservedHeaders() {}

    /** Returns the value of {@link #TYPES}; empty if the header is not needed. */
    static String formatTypes(Map<String, MessageAttribute> attributes) {
        var types = new StringJoiner("&");
        attributes.forEach((name, attribute) -> {
            if (!attribute.type().equals(MessageAttribute.STRING)) {
                types.add(name + "=" + URLEncoder.encode(attribute.type(), StandardCharsets.UTF_8));
            }
        });
        return types.toString();
    }

    /** Parses {@link #TYPES}. An import can store any text there, so malformed parts are kept for the caller to reject. */
    static Map<String, String> parseTypes(@Nullable String header) {
        if (header == null) {
            return Map.of();
        }
        var types = new HashMap<String, String>();
        for (String pair : header.split("&", -1)) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                types.put(pair.substring(0, equals), decoded(pair.substring(equals + 1)));
            }
        }
        return types;
    }

    private static String decoded(String type) {
        try {
            return URLDecoder.decode(type, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return type;
        }
    }
}
