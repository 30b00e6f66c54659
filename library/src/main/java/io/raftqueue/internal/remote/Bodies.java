package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.remote.ClientAnswer.Body;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Holds the message bodies received in responses until they are read. Thread-safe. */
final class Bodies {
    /** Large, because many callers may browse concurrently, and each reads its bodies slightly later. */
    private static final int MOST_SEEN = 65_536;

    private static final long MOST_BYTES = MemoryLimits.ofThisProcess().browsedBodies();

    record Place(long queue, long body) {}

    /**
     * The body or error text of a browsed message.
     *
     * @param bytes null if it was too large to be included in the listing
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Seen(String queue, long id, byte @Nullable [] bytes) {
        int size() {
            return bytes == null ? 0 : bytes.length;
        }
    }

    /** Bodies of taken or leased messages, which their caller reads immediately. */
    private final Map<Place, byte[]> received = new ConcurrentHashMap<>();

    /** Oldest first. */
    @GuardedBy("this")
    private final Map<Place, Seen> seen = new LinkedHashMap<>();

    @GuardedBy("this")
    private long seenBytes;

    void received(ClientAnswer answer) {
        for (Body body : answer.bodies()) {
            received.put(new Place(body.queue(), body.body()), body.bytes());
        }
    }

    void seen(String queue, ClientAnswer answer) {
        Map<Place, byte[]> came = new HashMap<>();
        answer.bodies().forEach(body -> came.put(new Place(body.queue(), body.body()), body.bytes()));
        if (answer.messages() == null) {
            return;
        }
        synchronized (this) {
            for (StoredMessage message : answer.messages().messages()) {
                note(new Place(message.bodyQueue(), message.body()), queue, message.id(), came);
                if (message.errorQueue() != 0) {
                    note(new Place(message.errorQueue(), message.errorBody()), queue, message.id(), came);
                }
            }
            Iterator<Seen> oldest = seen.values().iterator();
            while (seen.size() > MOST_SEEN || (seenBytes > MOST_BYTES && seen.size() > 1)) {
                seenBytes -= oldest.next().size();
                oldest.remove();
            }
        }
    }

    @GuardedBy("this")
    private void note(Place place, String queue, long id, Map<Place, byte[]> came) {
        Seen now = new Seen(queue, id, came.get(place));
        Seen before = seen.remove(place); // moves it to the end
        seen.put(place, now);
        seenBytes += now.size() - (before == null ? 0 : before.size());
    }

    /** Returns the body of a taken or leased message, or null if the response did not include it. */
    @Nullable
    MessageBody received(long queue, long body) {
        byte[] bytes = received.get(new Place(queue, body));
        return bytes == null ? null : MessageCodec.decode(bytes);
    }

    /** Returns the entry for a browsed message, or null if it was never browsed or has been evicted. */
    @Nullable
    Seen seen(long queue, long body) {
        synchronized (this) {
            return seen.get(new Place(queue, body));
        }
    }

    void wereRead(Result.Taken taken) {
        for (int i = 0; i < taken.count(); i++) {
            received.remove(new Place(taken.bodyQueue(), taken.firstBody() + i));
        }
    }
}
