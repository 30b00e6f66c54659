package io.raftqueue.internal.http;

import io.raftqueue.SendOptions;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The W3C trace context of a request, for its messages that have none of their own. Proxies and agents add these
 * headers without the sender's knowledge, so what is invalid or does not fit is left out, and never fails the request.
 *
 * <p>Trace headers are left out, starting with {@code baggage}, where they would exceed a message's limit on headers or add
 * over 1 MiB to a batch.
 */
public final class RequestTrace {
    /** That of a request without a trace. */
    public static final RequestTrace NONE = new RequestTrace(Map.of());

    private static final String PARENT = "traceparent";

    /** In the order of their importance. */
    public static final List<String> NAMES = List.of(PARENT, "tracestate", "baggage");

    /** Only later versions may have more fields. */
    private static final Pattern VALID_PARENT = Pattern.compile(
            "(?!ff|00.{53}-)[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}(?:-.*)?");

    /** How many characters the trace may add to all messages of a request together. */
    private static final int MAX_ADDED_LENGTH = 1 << 20;

    /** Room for the options that are stored as headers, such as the group. */
    private static final int OPTIONS_LENGTH = 1 << 10;

    private final Map<String, String> headers;

    private RequestTrace(Map<String, String> headers) {
        this.headers = headers;
    }

    /**
     * Reads the trace of a request.
     *
     * @param request returns the values of a header
     * @param messages the number of messages in the request
     */
    public static RequestTrace of(Function<String, List<String>> request, int messages) {
        List<String> parents = request.apply(PARENT);
        if (parents.size() != 1 || !VALID_PARENT.matcher(parents.get(0)).matches()) {
            return NONE;
        }
        Map<String, String> headers = new LinkedHashMap<>();
        for (String name : NAMES) {
            String value = String.join(",", request.apply(name));
            if ((length(headers) + name.length() + value.length()) * messages > MAX_ADDED_LENGTH) {
                break;
            }
            if (!value.isEmpty()) {
                headers.put(name, value);
            }
        }
        return new RequestTrace(headers);
    }

    /**
     * Returns the headers to add to a message.
     *
     * @param own the headers that it has
     * @param otherLength the number of its other characters that count towards {@link SizeLimit#METADATA}
     */
    public Map<String, String> headersFor(Map<String, String> own, long otherLength) {
        if (headers.isEmpty() || NAMES.stream().anyMatch(own::containsKey)) {
            return Map.of();
        }
        Map<String, String> added = new LinkedHashMap<>();
        long length = length(own) + otherLength;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            length += header.getKey().length() + header.getValue().length();
            if (!SizeLimit.allowsMetadata(length)) {
                break;
            }
            added.put(header.getKey(), header.getValue());
        }
        return added;
    }

    /** Returns the options for a message with this content type and these reserved headers, with the trace. */
    public SendOptions addTo(SendOptions options, String contentType, Map<String, String> reserved) {
        if (headers.isEmpty()) {
            return options;
        }
        long otherLength = contentType.length() + length(reserved) + OPTIONS_LENGTH;
        SendOptions traced = options;
        for (Map.Entry<String, String> header :
                headersFor(options.headers(), otherLength).entrySet()) {
            traced = traced.header(header.getKey(), header.getValue());
        }
        return traced;
    }

    private static long length(Map<String, String> headers) {
        long length = 0;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            length += header.getKey().length() + header.getValue().length();
        }
        return length;
    }
}
