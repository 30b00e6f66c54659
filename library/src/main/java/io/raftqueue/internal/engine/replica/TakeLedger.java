package io.raftqueue.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers digests of the messages that remote clients recently took, through any member, so that a forged put-back can
 * be recognized. A put-back carries its bodies, and the replicated state has nothing to compare them with. A signature
 * would not help, because older clients send none.
 *
 * <p>The ledger is local and in memory, so it can have gaps. In a queue with a gap, an unknown message counts as genuine:
 * rejecting it could lose it. Thread-safe.
 */
public final class TakeLedger {
    /** About 2 MB of heap. */
    static final int MAX_MESSAGES = 20_000;

    private static final Logger LOG = LoggerFactory.getLogger(TakeLedger.class);

    /** Reads stored messages. */
    interface Bodies {
        /** Returns null if the message is no longer stored. */
        byte @Nullable [] read(long bodyQueue, long body);
    }

    private record MessageId(long queueUid, long id) {}

    private final Bodies bodies;
    private final Executor background;

    /** Oldest first. */
    @GuardedBy("this")
    private final Map<MessageId, Long> digests = new LinkedHashMap<>();

    /** The uids of the queues from which a client may have taken a message that has no digest here. */
    @GuardedBy("this")
    private final Set<Long> gaps = new HashSet<>();

    /** Keeps the short digests from being attacked offline. Null until the ledger is enabled. */
    private volatile byte @Nullable [] salt;

    /** @param background runs tasks in order, and may block on the disk */
    TakeLedger(Bodies bodies, Executor background) {
        this.bodies = bodies;
        this.background = background;
    }

    /** Starts recording. That reads every message that a client takes, so only nodes that restrict clients do it. */
    public synchronized void enable() {
        if (salt == null) {
            byte[] random = new byte[16];
            new SecureRandom().nextBytes(random);
            salt = random;
        }
    }

    /** Called on the Raft thread when a client's take was applied. */
    void onTaken(Result.Taken taken) {
        if (taken.count() == 0) {
            return;
        }
        byte[] key = salt;
        if (key == null) {
            markGap(taken.queueUid());
        } else {
            background.execute(() -> record(taken, key));
        }
    }

    private void record(Result.Taken taken, byte[] key) {
        int recorded = 0;
        try {
            for (; recorded < taken.count(); recorded++) {
                byte[] body = bodies.read(taken.bodyQueue(), taken.firstBody() + recorded);
                put(
                        new MessageId(taken.queueUid(), taken.firstId() + recorded),
                        body == null ? null : digest(key, body));
            }
        } catch (LogException e) {
            LOG.debug("cannot read the messages of {}", taken, e);
        } finally {
            if (recorded < taken.count()) {
                markGap(taken.queueUid());
            }
        }
    }

    /** @param digest null if the body is gone, as it is when an old take is retried */
    private synchronized void put(MessageId message, @Nullable Long digest) {
        if (digest != null) {
            digests.put(message, digest);
        } else if (!digests.containsKey(message)) {
            gaps.add(message.queueUid());
        }
        if (digests.size() > MAX_MESSAGES) {
            MessageId oldest = digests.keySet().iterator().next();
            digests.remove(oldest);
            gaps.add(oldest.queueUid());
        }
    }

    private synchronized void markGap(long queueUid) {
        gaps.add(queueUid);
    }

    /** Called when the state was replaced, which may have skipped any number of takes. */
    synchronized void reset(List<ReplicatedQueueStats> queues) {
        digests.clear();
        gaps.clear();
        for (ReplicatedQueueStats queue : queues) {
            if (queue.taken() > 0) {
                gaps.add(queue.uid());
            }
        }
    }

    synchronized void onQueueDeleted(long queueUid) {
        gaps.remove(queueUid);
        digests.keySet().removeIf(message -> message.queueUid() == queueUid);
    }

    /** Completes when all takes that this member has applied are recorded. */
    public CompletableFuture<Void> flush() {
        return CompletableFuture.runAsync(() -> {}, background);
    }

    /** Whether it is certain that no client took this message, as far as the takes are {@linkplain #flush recorded}. */
    public boolean isForged(long queueUid, long id, MessageBody body) {
        byte[] key = salt;
        return key != null && contradicts(new MessageId(queueUid, id), digest(key, MessageCodec.encode(body)));
    }

    private synchronized boolean contradicts(MessageId message, long digest) {
        Long known = digests.get(message);
        return known == null ? !gaps.contains(message.queueUid()) : known != digest;
    }

    private static long digest(byte[] key, byte[] body) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(key);
            return ByteBuffer.wrap(sha.digest(body)).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256, which every Java platform must have", e);
        }
    }
}
