package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Sends batches of messages to one queue, each batch once, though its connection may break and another node may be asked.
 *
 * <p>A key for each message would do that, but a million of them fill the table of the whole cluster for ten minutes. So one
 * message of a batch has a key. If it is not known whether the batch was stored, the same key goes to another message, whose
 * content is different: then the node refuses the key if the first batch was stored, and refuses the first one if it comes
 * later. Not for several threads.
 */
public final class BatchSender {
    /** A node takes up to 16 MiB. */
    public static final int BYTES = 8 << 20;

    public static final int MESSAGES = 1_000;

    /** With fewer different messages, each has a key of its own. */
    private static final int ENOUGH = 32;

    private static final Set<Integer> OF_CONTENT = Set.of(400, 413, 422);

    private final ClusterClient client;
    private final String path;

    public BatchSender(ClusterClient client, String queue) {
        this.client = client;
        this.path = ClusterClient.queue(queue) + "/messages:batch";
    }

    /**
     * Stores all or none, and returns when they are stored.
     *
     * @param messages each as an element of {@code {"messages":[…]}}, at most {@link #MESSAGES} with {@link #BYTES}
     * @param keyed whether each has a key already
     * @return their ids; none if the first answer was lost
     * @throws CommandFailure if they were refused, or no node can take them; it says if they may be stored all the same
     */
    public List<String> send(List<byte[]> messages, boolean keyed) throws InterruptedException {
        return messages.isEmpty() ? List.of() : send(messages, keyed, "cli-" + UUID.randomUUID());
    }

    /**
     * As {@link #send(List, boolean)}, but stores these messages once, however often programs call this with them and this key:
     * within 10 minutes, unless the queue has another window.
     *
     * @param messages without keys
     * @return whether they were stored now; false if they surely were before
     */
    boolean sendOnce(List<byte[]> messages, String key) throws InterruptedException {
        if (different(messages).size() == ENOUGH && isKnown(key)) {
            return false;
        }
        send(messages, false, key);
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
        return "key-reused".equals(answer.problem());
    }

    private List<String> send(List<byte[]> messages, boolean keyed, String key) throws InterruptedException {
        List<Integer> different = keyed ? List.of() : different(messages);
        boolean one = different.size() == ENOUGH;
        ClusterClient.Request request = client.post(path)
                .repeatable(one ? ENOUGH : Integer.MAX_VALUE)
                .header("Content-Type", "application/json")
                .body(doubts -> body(messages, keyed ? "" : key, one ? different.get(doubts) : -1));
        NodeClient.Answer answer;
        try {
            answer = request.answer();
        } catch (CommandFailure e) {
            throw request.doubts() > 0 ? e.inDoubt() : e;
        }
        if (one && request.doubts() > 0 && "key-reused".equals(answer.problem())) {
            return List.of();
        }
        JsonNode stored = answer.json().path("ids");
        if (stored.size() != messages.size()) {
            CommandFailure refusal = request.refused(answer);
            // What a node refuses for its content, no earlier try has stored. Any other refusal says nothing of those.
            boolean ofContent = OF_CONTENT.contains(answer.status());
            boolean byAllNodes = ofContent && answer.problem() != null && !answer.wantsHttps();
            throw request.doubts() > 0 && !byAllNodes ? refusal.inDoubt() : ofContent ? refusal.ofContent() : refusal;
        }
        var ids = new ArrayList<String>();
        for (JsonNode id : stored) {
            ids.add(id.asText());
        }
        return ids;
    }

    /** The places of some messages of which no two are the same. */
    private static List<Integer> different(List<byte[]> messages) {
        var places = new ArrayList<Integer>();
        var seen = new ArrayList<byte[]>();
        for (int i = 0; i < messages.size() && places.size() < ENOUGH; i++) {
            byte[] bare = bare(messages.get(i));
            if (seen.stream().noneMatch(other -> Arrays.equals(other, bare))) {
                seen.add(bare);
                places.add(i);
            }
        }
        return places;
    }

    /** Without white space, which a node leaves out of JSON. */
    private static byte[] bare(byte[] message) {
        var bare = new ByteArrayOutputStream(message.length);
        for (byte b : message) {
            if (b > ' ' || b < 0) {
                bare.write(b);
            }
        }
        return bare.toByteArray();
    }

    /**
     * The body of a request.
     *
     * @param key empty for none
     * @param place of the only message that gets the key; -1 for a key for each
     */
    private static byte[] body(List<byte[]> messages, String key, int place) {
        var out = new ByteArrayOutputStream();
        out.writeBytes("{\"messages\":[".getBytes(StandardCharsets.US_ASCII));
        for (int i = 0; i < messages.size(); i++) {
            byte[] message = messages.get(i);
            out.writeBytes(i == 0 ? new byte[0] : new byte[] {','});
            if (key.isEmpty() || (place >= 0 && place != i)) {
                out.writeBytes(message);
            } else {
                out.write(message, 0, message.length - 1);
                String own = place < 0 && messages.size() > 1 ? key + "-" + i : key;
                out.writeBytes((",\"key\":\"" + own + "\"}").getBytes(StandardCharsets.US_ASCII));
            }
        }
        out.writeBytes("]}".getBytes(StandardCharsets.US_ASCII));
        return out.toByteArray();
    }
}
