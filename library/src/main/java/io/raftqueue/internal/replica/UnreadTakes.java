package io.raftqueue.internal.replica;

import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.call.ClientSession;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Messages that callers took and have not read yet. The log keeps them for a limited time. */
final class UnreadTakes {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(6);

    /** When each range was taken. */
    private final Map<MessageRange, Long> unread = new ConcurrentHashMap<>();

    /** On the raft thread, before a snapshot without these messages allows the log to delete them. */
    void took(List<? extends Result> results, long now) {
        for (Result result : results) {
            if (result instanceof Result.Taken taken && taken.count() > 0) {
                took(ClientSession.messages(taken), now);
            }
        }
    }

    void took(MessageRange messages, long now) {
        unread.put(messages, now);
    }

    /** From any thread. */
    void wereRead(Result.Taken taken) {
        unread.remove(ClientSession.messages(taken));
    }

    /** A live view of the unread messages, without those that waited too long. */
    Set<MessageRange> messages(long now) {
        unread.values().removeIf(since -> now - since >= PATIENCE_NANOS);
        return unread.keySet();
    }
}
