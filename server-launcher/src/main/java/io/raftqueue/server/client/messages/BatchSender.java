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
 * Sends batches of messages to one queue, each batch once, though its connection may break and another node may be asked.
 *
 * <p>A key for each message would do that, but a million of them fill the table of the whole cluster for ten minutes, and a queue
 * may forget keys sooner than the next try comes. So each batch has a number. Not for several threads.
 */
public final class BatchSender {
    /** A node takes up to 16 MiB. */
    public static final int BYTES = 8 << 20;

    public static final int MESSAGES = 1_000;

    private static final Set<Integer> OF_CONTENT = Set.of(400, 413, 422);
    private static final String KEY_REUSED = "key-reused";

    private final ClusterClient client;
    private final String path;
    private final RequestNumbers session = new RequestNumbers();

    /** The last batch, if it failed. Also "not applied" speaks of one attempt only, and a proxy may have made two. */
    private ClusterClient.@Nullable Request open;

    public BatchSender(ClusterClient client, String queue) {
        this.client = client;
        this.path = ClusterClient.queue(queue) + "/messages:batch";
    }

    /**
     * Stores all or none, and returns when they are stored. The same messages right after a failure are another try of that
     * batch. Only a single message waits for room: there may never be enough for more.
     *
     * @param messages each as an element of {@code {"messages":[…]}}; one to {@link #MESSAGES}, with {@link #BYTES}
     * @return their ids; none if they are several, and the queue has no room for all of them
     * @throws CommandFailure if they were refused, or no node can take them; it says if they may be stored all the same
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

    /** As {@link #send(List)}, but several messages wait so long for room. */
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
            // Only 422 is the answer to all tries with this number. Any other refusal says nothing of the earlier ones.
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

    /** Whether the queue knows one of these keys. Asks by a batch that is never stored: its last message expires too soon. */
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
        // Only this refusal comes after a look at the keys. Its type is that of any other wrong request.
        if ("malformed".equals(answer.problem()) && answer.detail().contains(" would expire ")) {
            return false;
        }
        throw request.refused(answer);
    }

    /** @param message without a key */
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
