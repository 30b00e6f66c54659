package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.remote.ProtocolResponse.Body;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Holds the message bodies received in responses until they are read. Thread-safe. */
final class BodyCache {
    /** Large, because many callers may browse concurrently, and each reads its bodies slightly later. */
    private static final int MAX_BROWSED = 65_536;

    private static final long MAX_BYTES = MemoryLimits.ofThisProcess().browsedBodies();

    record BodyLocation(long queue, long body) {}

    /**
     * The body or error text of a browsed message.
     *
     * @param bytes null if it was too large to be included in the listing
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record BrowsedBody(String queue, long id, byte @Nullable [] bytes) {
        int size() {
            return bytes == null ? 0 : bytes.length;
        }
    }

    /** Bodies of taken or leased messages, which their caller reads immediately. */
    private final Map<BodyLocation, byte[]> received = new ConcurrentHashMap<>();

    /** Oldest first. */
    @GuardedBy("this")
    private final Map<BodyLocation, BrowsedBody> browsed = new LinkedHashMap<>();

    @GuardedBy("this")
    private long browsedBytes;

    void received(ProtocolResponse response) {
        for (Body body : response.bodies()) {
            received.put(new BodyLocation(body.queue(), body.body()), body.bytes());
        }
    }

    void browsed(String queue, ProtocolResponse response) {
        Map<BodyLocation, byte[]> included = new HashMap<>();
        response.bodies().forEach(body -> included.put(new BodyLocation(body.queue(), body.body()), body.bytes()));
        if (response.messages() == null) {
            return;
        }
        synchronized (this) {
            for (StoredMessage message : response.messages().messages()) {
                put(new BodyLocation(message.bodyQueue(), message.body()), queue, message.id(), included);
                if (message.errorQueue() != 0) {
                    put(new BodyLocation(message.errorQueue(), message.errorBody()), queue, message.id(), included);
                }
            }
            Iterator<BrowsedBody> oldest = browsed.values().iterator();
            while (browsed.size() > MAX_BROWSED || (browsedBytes > MAX_BYTES && browsed.size() > 1)) {
                browsedBytes -= oldest.next().size();
                oldest.remove();
            }
        }
    }

    @GuardedBy("this")
    private void put(BodyLocation location, String queue, long id, Map<BodyLocation, byte[]> included) {
        BrowsedBody entry = new BrowsedBody(queue, id, included.get(location));
        BrowsedBody before = browsed.remove(location); // moves it to the end
        browsed.put(location, entry);
        browsedBytes += entry.size() - (before == null ? 0 : before.size());
    }

    /** Returns the body of a taken or leased message, or null if the response did not include it. */
    @Nullable
    MessageBody received(long queue, long body) {
        byte[] bytes = received.get(new BodyLocation(queue, body));
        return bytes == null ? null : MessageCodec.decode(bytes);
    }

    /** Returns the entry for a browsed message, or null if it was never browsed or has been evicted. */
    @Nullable
    BrowsedBody browsed(long queue, long body) {
        synchronized (this) {
            return browsed.get(new BodyLocation(queue, body));
        }
    }

    void release(Result.Taken taken) {
        for (int i = 0; i < taken.count(); i++) {
            received.remove(new BodyLocation(taken.bodyQueue(), taken.firstBody() + i));
        }
    }
}
