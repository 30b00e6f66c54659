package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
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

    /** Fewer messages do not ask whether they are known: each has a key of its own. */
    private static final int ENOUGH = 32;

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

    /**
     * As {@link #send}, but stores these messages once, however often programs call this with them and this key:
     * within 10 minutes, unless the queue has another window.
     *
     * @param messages without keys
     * @return whether they were stored now; false if they surely were before
     */
    boolean sendOnce(List<byte[]> messages, String key) throws InterruptedException {
        boolean few = messages.size() < ENOUGH;
        if (!few && isKnown(key)) {
            return false;
        }
        var marked = new ArrayList<>(messages);
        for (int i = 0; i < (few ? messages.size() : 1); i++) {
            marked.set(i, withKey(messages.get(i), few ? key + "-" + i : key));
        }
        send(marked);
        return true;
    }

    /** Asks by a batch that is never stored: its second message expires before its delay ends. */
    private boolean isKnown(String key) throws InterruptedException {
        String probe = "{\"messages\":[{\"payload\":\"" + UUID.randomUUID() + "\",\"key\":\"" + key
                + "\"},{\"payload\":0,\"delay\":\"1h\",\"ttl\":\"1s\"}]}";
        ClusterClient.Request request = client.post(path)
                .repeatable()
                .header("Content-Type", "application/json")
                .body(probe);
        NodeClient.Answer answer = request.answer();
        if (answer.status() != 400 && answer.status() != 422) {
            throw request.refused(answer);
        }
        return KEY_REUSED.equals(answer.problem());
    }

    private static byte[] withKey(byte[] message, String key) {
        var out = new ByteArrayOutputStream();
        out.write(message, 0, message.length - 1);
        out.writeBytes((",\"key\":\"" + key + "\"}").getBytes(StandardCharsets.US_ASCII));
        return out.toByteArray();
    }

    private static byte[] body(List<byte[]> messages) {
        var out = new ByteArrayOutputStream();
        out.writeBytes("{\"messages\":[".getBytes(StandardCharsets.US_ASCII));
        for (int i = 0; i < messages.size(); i++) {
            out.writeBytes(i == 0 ? new byte[0] : new byte[] {','});
            out.writeBytes(messages.get(i));
        }
        out.writeBytes("]}".getBytes(StandardCharsets.US_ASCII));
        return out.toByteArray();
    }
}
