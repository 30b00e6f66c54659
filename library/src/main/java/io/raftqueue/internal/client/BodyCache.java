package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ProtocolResponse.Body;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Holds the message bodies received in responses until they are read. Thread-safe. */
final class BodyCache {
    /** Large, because many callers may browse concurrently, and each reads its bodies slightly later. */
    private static final int MAX_BROWSED = 65_536;

    /** Java 17 keeps the class whose generated methods it linked last, which would pin a redeployed application. */
    record BodyLocation(long queue, long body) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof BodyLocation that && queue == that.queue && body == that.body;
        }

        @Override
        public int hashCode() {
            return 31 * Long.hashCode(queue) + Long.hashCode(body);
        }
    }

    /**
     * The body or error text of a browsed message.
     *
     * @param bytes null if the listing did not include it or it was evicted, so that it must be requested
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record BrowsedBody(String queue, long id, byte @Nullable [] bytes) {}

    /** The message that a body belongs to. A request for the body must name it. */
    private record Owner(String queue, long id) {}

    /** Bodies of taken or leased messages, which their caller reads immediately. */
    private final Map<BodyLocation, byte[]> received = new ConcurrentHashMap<>();

    /** Oldest first. */
    @GuardedBy("this")
    private final Map<BodyLocation, Owner> browsed = new LinkedHashMap<>();

    /** The cached bodies of {@link #browsed}, oldest first. */
    @GuardedBy("this")
    private final Map<BodyLocation, byte[]> browsedBodies = new LinkedHashMap<>();

    @GuardedBy("this")
    private long browsedBytes;

    private final long maxBytes;

    /** @param maxBytes the limit on the bodies of browsed messages */
    BodyCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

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
            evict();
        }
    }

    @GuardedBy("this")
    private void put(BodyLocation location, String queue, long id, Map<BodyLocation, byte[]> included) {
        browsed.remove(location); // moves it to the end
        browsed.put(location, new Owner(queue, id));
        dropBytes(location);
        byte[] bytes = included.get(location);
        if (bytes != null) {
            browsedBodies.put(location, bytes);
            browsedBytes += bytes.length;
        }
    }

    /** The size limit evicts only bodies: one listing may exceed it, and its caller needs the owners to request them. */
    @GuardedBy("this")
    private void evict() {
        while (browsed.size() > MAX_BROWSED) {
            BodyLocation oldest = browsed.keySet().iterator().next();
            browsed.remove(oldest);
            dropBytes(oldest);
        }
        while (browsedBytes > maxBytes && browsedBodies.size() > 1) {
            dropBytes(browsedBodies.keySet().iterator().next());
        }
    }

    @GuardedBy("this")
    private void dropBytes(BodyLocation location) {
        byte[] bytes = browsedBodies.remove(location);
        browsedBytes -= bytes == null ? 0 : bytes.length;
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
        var location = new BodyLocation(queue, body);
        synchronized (this) {
            Owner owner = browsed.get(location);
            return owner == null ? null : new BrowsedBody(owner.queue(), owner.id(), browsedBodies.get(location));
        }
    }

    void release(Result.Taken taken) {
        for (int i = 0; i < taken.count(); i++) {
            received.remove(new BodyLocation(taken.bodyQueue(), taken.firstBody() + i));
        }
    }
}
