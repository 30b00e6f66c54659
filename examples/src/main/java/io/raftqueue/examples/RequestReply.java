package io.raftqueue.examples;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Request and reply over queues. A request names its caller's reply queue and carries a correlation id. The server sends
 * the reply atomically with its ack, so a request gets one reply even if servers crash.
 */
public final class RequestReply implements AutoCloseable {
    private static final String REQUESTS = "requests";
    private static final String REPLY_TO = "reply-to";
    private static final String CORRELATION_ID = "correlation-id";

    private final RaftQueue<String> requests;
    private final RaftQueue<String> replies;
    private final Map<String, CompletableFuture<String>> pending = new ConcurrentHashMap<>();

    /**
     * Creates a caller.
     *
     * @param instance unique among the callers, and the same after a restart so that its reply queue is reused
     */
    public RequestReply(QueueProvider queues, String instance) {
        requests = queues.queue(REQUESTS, PayloadCodec.string());
        replies = queues.queue("replies." + instance, PayloadCodec.string());
        replies.subscribe(4, reply -> {
            CompletableFuture<String> call =
                    pending.get(reply.message().headers().getOrDefault(CORRELATION_ID, ""));
            if (call != null) { // otherwise it has timed out
                call.complete(reply.payload());
            }
        });
    }

    /** Sends a request. After the timeout the future fails, and a request that no server has started expires. */
    public CompletableFuture<String> call(String request, Duration timeout) {
        String id = UUID.randomUUID().toString();
        var reply = new CompletableFuture<String>();
        pending.put(id, reply);
        SendOptions options = SendOptions.none()
                .header(REPLY_TO, replies.name())
                .header(CORRELATION_ID, id)
                .timeToLive(timeout);
        return requests.sendAsync(request, options)
                .thenCompose(sent -> reply)
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((result, failure) -> pending.remove(id));
    }

    /** Answers requests. The function runs again for a request whose server died before it replied. */
    public static Worker serve(QueueProvider queues, UnaryOperator<String> answer) {
        WorkerOptions workers = WorkerOptions.of(8).prefetch(0); // a prefetched request is leased, and cannot expire
        return queues.queue(REQUESTS, PayloadCodec.string()).subscribe(workers, request -> {
            Map<String, String> headers = request.message().headers();
            RaftQueue<String> replyTo =
                    queues.queue(Objects.requireNonNull(headers.get(REPLY_TO)), PayloadCodec.string());
            SendOptions options =
                    SendOptions.none().header(CORRELATION_ID, Objects.requireNonNull(headers.get(CORRELATION_ID)));
            String reply = answer.apply(request.payload());
            request.ack(sends -> sends.send(replyTo, reply, options));
        });
    }

    @Override
    public void close() {
        replies.close();
    }
}
