package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.replica.call.ClientSession;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Messages that callers took and have not read yet. The log keeps them for a limited time. */
final class UnreadTakes {
    private static final long RETENTION_NANOS = TimeUnit.SECONDS.toNanos(6);

    /** When each range was taken. */
    private final Map<MessageRange, Long> unread = new ConcurrentHashMap<>();

    /**
     * Retains the taken messages. Call it on the Raft thread, before a snapshot without them lets the log delete them.
     */
    void retain(List<? extends Result> results, long now) {
        for (Result result : results) {
            for (Result.Taken taken : result.takes()) {
                retain(ClientSession.messages(taken), now);
            }
        }
    }

    void retain(MessageRange messages, long now) {
        unread.put(messages, now);
    }

    /** Releases messages that have been read. Thread-safe. */
    void release(Result.Taken taken) {
        unread.remove(ClientSession.messages(taken));
    }

    /** Returns a live view of the unread messages, after evicting the expired ones. */
    Set<MessageRange> messages(long now) {
        unread.values().removeIf(since -> now - since >= RETENTION_NANOS);
        return unread.keySet();
    }
}
