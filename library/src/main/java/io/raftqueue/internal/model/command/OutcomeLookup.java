package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.PrintableAscii;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Names a message whose outcome is wanted.
 *
 * @param id ignored if there is a key; no message has the id 0
 * @param key the idempotency key of its send, or null
 */
public record OutcomeLookup(String queue, long id, @Nullable String key) {
    private static final int MAX_KEY_LENGTH = 128;

    public OutcomeLookup {
        if (key != null && !PrintableAscii.matches(key, MAX_KEY_LENGTH)) {
            throw new IllegalArgumentException("key \"" + key + "\" is not usable: an idempotency key must be 1 to "
                    + MAX_KEY_LENGTH + " printable ASCII characters");
        }
        id = key == null ? Math.max(0, id) : 0;
    }

    public OutcomeLookup(String queue, long id) {
        this(queue, id, null);
    }

    public static OutcomeLookup byKey(String queue, String key) {
        return new OutcomeLookup(queue, 0, Objects.requireNonNull(key, "key"));
    }

    /** Writes the queue, the key or an empty string, and the id unless there is a key. */
    public void write(WireWriter out) {
        out.putString(queue).putString(key == null ? "" : key);
        if (key == null) {
            out.putVarint(id);
        }
    }

    public static OutcomeLookup read(WireReader in) {
        String queue = in.getString(Name.MAX_LENGTH, "queue name");
        String key = in.getString(MAX_KEY_LENGTH, "key");
        try {
            Name.checked("queue name", queue);
            return key.isEmpty() ? new OutcomeLookup(queue, in.getNumber("id")) : byKey(queue, key);
        } catch (IllegalArgumentException e) {
            throw in.malformed(e);
        }
    }
}
