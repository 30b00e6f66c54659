package io.raftqueue.internal.http.routes;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.spi.NodeInternals;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.regex.Pattern;

/**
 * A request that may be repeated without a key: the client names its session and numbers its requests, and the cluster applies each
 * once. The headers are {@code Raftqueue-Session} and {@code Raftqueue-Request}.
 */
final class NumberedRequest {
    private static final String SESSION = "Raftqueue-Session";
    private static final String REQUEST = "Raftqueue-Request";
    private static final Pattern NAME = Pattern.compile("[\\x21-\\x7e]{16,128}");
    private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,17}");

    private NumberedRequest() {}

    /** The queue itself, or a handle for this numbered request. Throws a refusal if the headers are malformed. */
    static <T> RaftQueue<T> of(Call call, RaftNode node, RaftQueue<T> queue) {
        String session = call.header(SESSION);
        String request = call.header(REQUEST);
        if (session == null && request == null) {
            return queue;
        } else if (session == null || !NAME.matcher(session).matches()) {
            throw Problem.MALFORMED.refuse(
                    "header " + SESSION
                            + " is a name that nobody else uses, such as a random UUID: 16 to 128 printable characters without blanks");
        } else if (request == null || !NUMBER.matcher(request).matches()) {
            throw Problem.MALFORMED.refuse("header " + REQUEST
                    + " is the number of the request in its session: 1, and one more for each that follows");
        }
        RaftQueue<T> numbered = NodeInternals.of(node).numbered(queue, number(session), Long.parseLong(request));
        if (numbered == null) {
            throw Problem.MALFORMED.refuse("this node takes no numbered requests: leave " + SESSION + " out");
        }
        return numbered;
    }

    /** Then the state's answer is all that counts: the queue may have changed since the request came first. */
    static boolean is(Call call) {
        return call.header(SESSION) != null || call.header(REQUEST) != null;
    }

    /** Throws a refusal if the request is numbered: its client would rely on that, and repeat it. */
    static void refuse(Call call) {
        if (is(call)) {
            throw Problem.MALFORMED.refuse("this request takes no number, and nothing was done: leave " + SESSION
                    + " and " + REQUEST + " out; they are for requests that send, settle, requeue or delete messages");
        }
    }

    /** The state knows sessions by numbers. */
    private static long number(String session) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(session.getBytes(StandardCharsets.UTF_8));
            return 1 + (ByteBuffer.wrap(hash).getLong() >>> 2);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256, which every Java platform must have", e);
        }
    }
}
