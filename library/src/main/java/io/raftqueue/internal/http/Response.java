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
 * @param contentType null when there is no body
 * @param rest what follows the body, if it is too large for the memory; null for nothing
 * @param undelivered runs on the I/O thread if the network did not take the whole answer
 * @param error set for an error response, whose body is written later by the route's {@link ErrorFormat}
 */
public record Response(
        int status,
        @Nullable String contentType,
        List<byte[]> body,
        Map<String, String> headers,
        @Nullable Rest rest,
        Runnable undelivered,
        Problem.@Nullable Details error) {
    /** The rest of an answer, a piece at a time. */
    public interface Rest {
        /**
         * Completes with the next piece, which is empty after the last one. If it fails, the client has to see that the answer
         * is not whole. Call it when the piece before is sent.
         */
        CompletableFuture<byte[]> next();
    }

    private static final Runnable NOT_MISSED = new Runnable() {
        @Override
        public void run() {}
    };

    public static final String JSON = "application/json";
    public static final String TEXT = "text/plain; charset=utf-8";

    public static Response empty(int status) {
        return new Response(status, null, List.of(), Map.of(), null, NOT_MISSED, null);
    }

    static Response error(int status, Problem.Details error) {
        return new Response(status, null, List.of(), Map.of(), null, NOT_MISSED, error);
    }

    /** Compact JSON; this adds the LF at the end. */
    public static Response json(int status, CharSequence json) {
        return of(status, JSON, bytes(json + "\n"));
    }

    /** Plain text. Its last line must end with LF. */
    public static Response text(int status, CharSequence text) {
        return of(status, TEXT, bytes(text.toString()));
    }

    public static Response of(int status, String contentType, byte[] body) {
        return new Response(status, contentType, List.of(body), Map.of(), null, NOT_MISSED, null);
    }

    /** JSON, without an LF at the end. */
    public static Response json(ResponseBuffer body) {
        return new Response(200, JSON, body.pieces(), Map.of(), null, NOT_MISSED, null);
    }

    public long length() {
        long length = 0;
        for (byte[] piece : body) {
            length += piece.length;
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

    /** This answer, with more behind it. */
    public Response followedBy(Rest more) {
        return new Response(status, contentType, body, headers, more, undelivered, error);
    }

    /** Whether something has to be undone if the answer does not reach its client. */
    public boolean mustArrive() {
        return undelivered != NOT_MISSED;
    }

    /** This answer; {@code whenUndelivered} runs if it does not reach its client. */
    public Response orElse(Runnable whenUndelivered) {
        return new Response(status, contentType, body, headers, rest, whenUndelivered, error);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
