package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.ReservedHeaders;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Converts the types of a message's attributes to and from the header {@link ReservedHeaders#TYPES}. */
final class AttributeTypes {
    private AttributeTypes() {}

    /** Returns the value of the header; empty if the header is not needed. */
    static String format(Map<String, MessageAttribute> attributes) {
        var types = new StringJoiner("&");
        attributes.forEach((name, attribute) -> {
            if (!attribute.type().equals(MessageAttribute.STRING)) {
                types.add(name + "=" + URLEncoder.encode(attribute.type(), StandardCharsets.UTF_8));
            }
        });
        return types.toString();
    }

    /** Parses the header. An import can store any text there, so malformed parts are kept for the caller to reject. */
    static Map<String, String> parse(@Nullable String header) {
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
