package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.RequestNumbers;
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
    public static final int BYTES = 8 << 20;

    public static final int MESSAGES = 1_000;

    private static final Set<Integer> OF_CONTENT = Set.of(400, 413, 422);
    private static final String KEY_REUSED = "key-reused";

    private final ClusterClient client;
    private final String path;
    private final RequestNumbers session = new RequestNumbers();

    /** The last batch, if it failed. Even "not applied" describes only one attempt, and a proxy may have made two. */
    private ClusterClient.@Nullable Request open;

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
        ClusterClient.Request request = open != null && open.hasBody(body)
                ? open
                : post().body(body).in(session).waitsForRoom(messages.size() == 1);
        open = null;
        try {
            NodeClient.Answer answer = request.answer();
            return request.hasNoRoom(answer) ? List.of() : ids(request, answer, messages.size());
        } catch (CommandFailure e) {
            if (e.isInDoubt() || e.isTemporary()) {
                open = request;
            }
            throw e;
        }
    }

    /** Like {@link #send(List)}, but a batch of several messages waits up to the given time for capacity. */
    List<String> send(List<byte[]> messages, Duration forRoom) throws InterruptedException {
        long end = System.nanoTime() + forRoom.toNanos();
        List<String> ids = send(messages);
        while (ids.isEmpty() && System.nanoTime() - end < 0) {
            Thread.sleep(100);
            ids = send(messages);
        }
        return ids;
    }

    private ClusterClient.Request post() {
        return client.post(path).header("Content-Type", "application/json");
    }

    private static List<String> ids(ClusterClient.Request request, NodeClient.Answer answer, int count) {
        JsonNode stored = answer.json().path("ids");
        if (stored.size() != count) {
            CommandFailure refusal = request.refused(answer);
            // Only 422 applies to all attempts with this number. Any other error says nothing about earlier attempts.
            if (KEY_REUSED.equals(answer.problem())) {
                throw refusal.inDoubt(false).ofContent();
            }
            throw OF_CONTENT.contains(answer.status()) && !refusal.isInDoubt() ? refusal.ofContent() : refusal;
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
        ClusterClient.Request request = post().repeatable().body(body(probe));
        NodeClient.Answer answer = request.answer();
        if (KEY_REUSED.equals(answer.problem())) {
            return true;
        }
        // Only this rejection comes after the key check. It shares its problem type with every other invalid request.
        if ("malformed".equals(answer.problem()) && answer.detail().contains(" would expire ")) {
            return false;
        }
        throw request.refused(answer);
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
