package io.raftqueue.internal.http.routes;

import io.raftqueue.RaftQueue;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.spi.InternalNode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.regex.Pattern;

/**
 * A request that is idempotent without an idempotency key: the client names its session and numbers its requests, and
 * the cluster applies each one once. The headers are {@code Raftqueue-Session} and {@code Raftqueue-Request}.
 */
final class NumberedRequest {
    private static final String SESSION = "Raftqueue-Session";
    private static final String REQUEST = "Raftqueue-Request";
    private static final Pattern NAME = Pattern.compile("[\\x21-\\x7e]{16,128}");
    private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,17}");

    private NumberedRequest() {}

    /**
     * Returns a view of the queue for this request if it is numbered, otherwise the queue itself. Rejects malformed
     * headers.
     */
    static <T> RaftQueue<T> of(Call call, InternalNode node, RaftQueue<T> queue) {
        String session = call.header(SESSION);
        String request = call.header(REQUEST);
        if (session == null && request == null) {
            return queue;
        } else if (session == null || !NAME.matcher(session).matches()) {
            throw Problem.MALFORMED.reject(
                    "header " + SESSION + " must be a unique name, such as a random UUID: 16 to 128 printable "
                            + "characters without spaces");
        } else if (request == null || !NUMBER.matcher(request).matches()) {
            throw Problem.MALFORMED.reject(
                    "header " + REQUEST + " must be the sequence number of the request in its session, starting at 1");
        }
        return node.numbered(queue, sessionId(session), Long.parseLong(request));
    }

    /**
     * Whether the request is numbered. If so, only the state machine's result counts: the queue may have changed since
     * the first attempt.
     */
    static boolean isNumbered(Call call) {
        return call.header(SESSION) != null || call.header(REQUEST) != null;
    }

    /** Rejects the request if it is numbered, because its client would rely on deduplication and retry it. */
    static void rejectIfNumbered(Call call) {
        if (isNumbered(call)) {
            throw Problem.MALFORMED.reject("this request cannot be numbered, and nothing was done: leave " + SESSION
                    + " and " + REQUEST + " out; they are for requests that send, settle, requeue or delete messages");
        }
    }

    /** Hashes a session name to the numeric id that the state machine uses. */
    private static long sessionId(String session) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(session.getBytes(StandardCharsets.UTF_8));
            return 1 + (ByteBuffer.wrap(hash).getLong() >>> 2);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256, which every Java platform must have", e);
        }
    }
}
