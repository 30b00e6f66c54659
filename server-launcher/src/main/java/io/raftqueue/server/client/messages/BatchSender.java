package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.RequestSession;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Sends batches of messages to one queue. Each batch is stored once, even if the connection breaks and the client fails
 * over.
 *
 * <p>An idempotency key per message would also achieve that, but a million keys fill the cluster-wide table for ten
 * minutes, and a queue's deduplication window may be shorter than the retry delay. So each batch has a sequence number
 * instead. Not thread-safe.
 */
public final class BatchSender {
    /** A node accepts requests of up to 16 MiB. */
    public static final int MAX_BYTES = 8 << 20;

    public static final int MAX_MESSAGES = 1_000;

    private static final Set<Integer> CONTENT_ERRORS = Set.of(400, 413, 422);
    private static final String KEY_REUSED = "key-reused";

    private final ClusterClient client;
    private final String path;
    private final RequestSession session = new RequestSession();

    /** The last batch, if it failed. Even "not applied" describes only one attempt, and a proxy may have made two. */
    private ClusterClient.@Nullable Request failedRequest;

    public BatchSender(ClusterClient client, String queue) {
        this.client = client;
        this.path = ClusterClient.queue(queue) + "/messages:batch";
    }

    /**
     * Stores all messages or none, and returns when they are stored. Sending the same messages right after a failure
     * retries that batch. Only a single message waits for capacity, because there may never be enough for more.
     *
     * @param messages the elements of {@code {"messages":[…]}}; one to {@link #MAX_MESSAGES}, of about
     *     {@link #MAX_BYTES} at most
     * @return their ids; empty if there are several messages and the queue lacks capacity for all of them
     * @throws CommandFailure if they were rejected or no node is available; it reports whether they may have been
     *     stored anyway
     */
    public List<String> send(List<byte[]> messages) throws InterruptedException {
        byte[] body = body(messages);
        ClusterClient.Request request = failedRequest != null && failedRequest.hasBody(body)
                ? failedRequest
                : post().body(body).inSession(session).waitsForCapacity(messages.size() == 1);
        failedRequest = null;
        try {
            NodeClient.Response response = request.execute();
            return request.isRejectedAsFull(response) ? List.of() : ids(request, response, messages.size());
        } catch (CommandFailure e) {
            if (e.isOutcomeUnknown() || e.isTemporary()) {
                failedRequest = request;
            }
            throw e;
        }
    }

    /** Like {@link #send(List)}, but a batch of several messages waits up to the given time for capacity. */
    List<String> send(List<byte[]> messages, Duration capacityTimeout) throws InterruptedException {
        long deadline = System.nanoTime() + capacityTimeout.toNanos();
        List<String> ids = send(messages);
        while (ids.isEmpty() && System.nanoTime() - deadline < 0) {
            Thread.sleep(100);
            ids = send(messages);
        }
        return ids;
    }

    private ClusterClient.Request post() {
        return client.post(path).header("Content-Type", "application/json");
    }

    private static List<String> ids(ClusterClient.Request request, NodeClient.Response response, int count) {
        JsonNode stored = response.json().path("ids");
        if (stored.size() != count) {
            CommandFailure failure = request.toFailure(response);
            // Only 422 applies to all attempts with this number. Any other error says nothing about earlier attempts.
            if (KEY_REUSED.equals(response.problem())) {
                throw failure.outcomeUnknown(false).causedByContent();
            }
            throw CONTENT_ERRORS.contains(response.status()) && !failure.isOutcomeUnknown()
                    ? failure.causedByContent()
                    : failure;
        }
        var ids = new ArrayList<String>();
        for (JsonNode id : stored) {
            ids.add(id.asText());
        }
        return ids;
    }

    /**
     * Whether the queue knows any of these idempotency keys. Probes with a batch that is never stored, because its last
     * message would expire before delivery.
     */
    boolean knowsAny(String... keys) throws InterruptedException {
        var probe = new ArrayList<byte[]>();
        for (String key : keys) {
            probe.add(withKey(ascii("{\"payload\":\"" + UUID.randomUUID() + "\"}"), key));
        }
        probe.add(ascii("{\"payload\":0,\"delay\":\"1h\",\"ttl\":\"1s\"}"));
        ClusterClient.Request request = post().idempotent().body(body(probe));
        NodeClient.Response response = request.execute();
        if (KEY_REUSED.equals(response.problem())) {
            return true;
        }
        // Only this rejection comes after the key check. It shares its problem type with every other invalid request.
        if ("malformed".equals(response.problem()) && response.detail().contains(" would expire ")) {
            return false;
        }
        throw request.toFailure(response);
    }

    /**
     * @param message a message without a key
     */
    static byte[] withKey(byte[] message, String key) {
        var out = new ByteArrayOutputStream();
        out.write(message, 0, message.length - 1);
        out.writeBytes(ascii(",\"key\":\"" + key + "\"}"));
        return out.toByteArray();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] body(List<byte[]> messages) {
        var out = new ByteArrayOutputStream();
        out.writeBytes(ascii("{\"messages\":["));
        for (int i = 0; i < messages.size(); i++) {
            out.writeBytes(i == 0 ? new byte[0] : new byte[] {','});
            out.writeBytes(messages.get(i));
        }
        out.writeBytes(ascii("]}"));
        return out.toByteArray();
    }
}
