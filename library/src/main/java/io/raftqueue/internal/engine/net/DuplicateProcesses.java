package io.raftqueue.internal.engine.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Detects two processes that run with copies of one data directory. Both would vote and acknowledge under the same
 * identity. The first one's messages are accepted, and the second is rejected until the first has disconnected or timed
 * out. A random process id distinguishes the two. Thread-safe.
 */
public final class DuplicateProcesses {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int MAX_TRACKED = 256;

    /** What to do with a message: handle it, drop it, or reject the sender. */
    public enum Verdict {
        ACCEPT,
        /** The sender may have replaced the first process, or may run beside it: not known yet. */
        IGNORE,
        /** The first process has sent again since this one appeared, so both are running. */
        REJECT
    }

    /** @param otherAt when another process first sent a message; 0 when none did */
    private record ActiveProcess(long processId, long lastMessageAt, long otherAt) {}

    /** Ordered by their last message. */
    @GuardedBy("this")
    private final Map<UUID, ActiveProcess> active = new LinkedHashMap<>(64, 0.75f, true);

    private final Predicate<UUID> members;

    /**
     * @param members whether an incarnation is a member; members are never evicted
     */
    public DuplicateProcesses(Predicate<UUID> members) {
        this.members = members;
    }

    public synchronized Verdict onMessage(UUID incarnation, long processId, long now) {
        ActiveProcess known = active.get(incarnation);
        if (known == null) {
            evictNonMember();
        }
        if (known == null || (known.processId() != processId && now - known.lastMessageAt() >= TIMEOUT_NANOS)) {
            active.put(incarnation, new ActiveProcess(processId, now, 0));
            return Verdict.ACCEPT;
        }
        if (known.processId() == processId) {
            active.put(incarnation, new ActiveProcess(processId, now, known.otherAt()));
            return Verdict.ACCEPT;
        }
        if (known.otherAt() == 0) {
            active.put(incarnation, new ActiveProcess(known.processId(), known.lastMessageAt(), now));
            return Verdict.IGNORE;
        }
        return known.lastMessageAt() - known.otherAt() > 0 ? Verdict.REJECT : Verdict.IGNORE;
    }

    /** Evicts a non-member if the map is full. Members stay, or another process could impersonate them. */
    @GuardedBy("this")
    private void evictNonMember() {
        if (active.size() >= MAX_TRACKED) {
            for (UUID known : active.keySet()) {
                if (!members.test(known)) {
                    active.remove(known);
                    return;
                }
            }
        }
    }

    public synchronized boolean isMemberProcess(long processId) {
        for (Map.Entry<UUID, ActiveProcess> e : active.entrySet()) {
            if (e.getValue().processId() == processId && members.test(e.getKey())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Records that a process has disconnected, so that another one may replace it.
     *
     * @return whether its messages were being accepted
     */
    public synchronized boolean onDisconnected(UUID incarnation, long processId) {
        ActiveProcess known = active.get(incarnation);
        boolean accepted = known != null && known.processId() == processId;
        if (accepted) {
            active.remove(incarnation);
        }
        return accepted;
    }
}
