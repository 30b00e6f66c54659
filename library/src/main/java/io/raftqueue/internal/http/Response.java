package io.raftqueue.internal.http;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The response to a request. The arrays are not copied.
 *
 * @param contentType null if there is no body
 * @param rest streams the remainder of a body that is too large to buffer; null if there is none
 * @param undelivered runs on the I/O thread if the response could not be written completely
 * @param error set for an error response, whose body is written later by the route's {@link ErrorFormat}
 */
public record Response(
        int status,
        @Nullable String contentType,
        List<byte[]> body,
        Map<String, String> headers,
        @Nullable ChunkSource rest,
        Runnable undelivered,
        Problem.@Nullable Details error) {
    /** Supplies the remainder of a streamed response, one chunk at a time. */
    public interface ChunkSource {
        /**
         * Returns a future for the next chunk; an empty chunk marks the end. If the future fails, the client must be
         * able to tell that the response is truncated. Call only after the previous chunk has been sent.
         */
        CompletableFuture<byte[]> next();
    }

    private static final Runnable NO_OP = new Runnable() {
        @Override
        public void run() {}
    };

    public static final String JSON = "application/json";
    public static final String TEXT = "text/plain; charset=utf-8";

    public static Response empty(int status) {
        return new Response(status, null, List.of(), Map.of(), null, NO_OP, null);
    }

    static Response error(int status, Problem.Details error) {
        return new Response(status, null, List.of(), Map.of(), null, NO_OP, error);
    }

    /** Returns a response with this compact JSON and a trailing LF. */
    public static Response json(int status, CharSequence json) {
        return of(status, JSON, bytes(json + "\n"));
    }

    /** Returns a plain text response. The text must end with LF. */
    public static Response text(int status, CharSequence text) {
        return of(status, TEXT, bytes(text.toString()));
    }

    public static Response of(int status, String contentType, byte[] body) {
        return new Response(status, contentType, List.of(body), Map.of(), null, NO_OP, null);
    }

    /** Returns a response with this JSON, without adding an LF. */
    public static Response json(ResponseBuffer body) {
        return of(200, JSON, body, Map.of());
    }

    public static Response of(int status, String contentType, ResponseBuffer body, Map<String, String> headers) {
        return new Response(status, contentType, body.chunks(), headers, null, NO_OP, null);
    }

    public long length() {
        long length = 0;
        for (byte[] chunk : body) {
            length += chunk.length;
        }
        return length;
    }

    public Response with(String name, String value) {
        var more = new LinkedHashMap<>(headers);
        more.put(name, value);
        return new Response(status, contentType, body, more, rest, undelivered, error);
    }

    public Response withBody(String type, String text) {
        return new Response(status, type, List.of(bytes(text)), headers, rest, undelivered, error);
    }

    /** Returns a copy of this response that continues with a streamed body. */
    public Response followedBy(ChunkSource more) {
        return new Response(status, contentType, body, headers, more, undelivered, error);
    }

    /** Whether something must be undone if the response does not reach the client. */
    public boolean requiresDelivery() {
        return undelivered != NO_OP;
    }

    /** Returns a copy of this response that runs {@code whenUndelivered} if it does not reach the client. */
    public Response onUndelivered(Runnable whenUndelivered) {
        return new Response(status, contentType, body, headers, rest, whenUndelivered, error);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
