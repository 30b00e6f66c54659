package io.raftqueue.internal.net;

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
    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int REMEMBERED = 256;

    /** What to do with a message: handle it, drop it, or reject the sender. */
    public enum Verdict {
        HEAR,
        /** The sender may have replaced the first process, or may run beside it: not known yet. */
        IGNORE,
        /** The first process has sent again since this one appeared, so both are running. */
        REFUSE
    }

    /** @param otherAt when another process first sent a message; 0 when none did */
    private record Live(long start, long heardAt, long otherAt) {}

    /** Ordered by their last message. */
    @GuardedBy("this")
    private final Map<UUID, Live> live = new LinkedHashMap<>(64, 0.75f, true);

    private final Predicate<UUID> members;

    /**
     * @param members whether an incarnation is a member; members are never evicted
     */
    public DuplicateProcesses(Predicate<UUID> members) {
        this.members = members;
    }

    public synchronized Verdict spoke(UUID incarnation, long start, long now) {
        Live known = live.get(incarnation);
        if (known == null) {
            forgetStranger();
        }
        if (known == null || (known.start() != start && now - known.heardAt() >= SILENT_NANOS)) {
            live.put(incarnation, new Live(start, now, 0));
            return Verdict.HEAR;
        }
        if (known.start() == start) {
            live.put(incarnation, new Live(start, now, known.otherAt()));
            return Verdict.HEAR;
        }
        if (known.otherAt() == 0) {
            live.put(incarnation, new Live(known.start(), known.heardAt(), now));
            return Verdict.IGNORE;
        }
        return known.heardAt() - known.otherAt() > 0 ? Verdict.REFUSE : Verdict.IGNORE;
    }

    /** Evicts a non-member if the map is full. Members stay, or another process could impersonate them. */
    @GuardedBy("this")
    private void forgetStranger() {
        if (live.size() >= REMEMBERED) {
            for (UUID known : live.keySet()) {
                if (!members.test(known)) {
                    live.remove(known);
                    return;
                }
            }
        }
    }

    public synchronized boolean isOfMember(long start) {
        for (Map.Entry<UUID, Live> e : live.entrySet()) {
            if (e.getValue().start() == start && members.test(e.getKey())) {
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
    public synchronized boolean ended(UUID incarnation, long start) {
        Live known = live.get(incarnation);
        boolean heard = known != null && known.start() == start;
        if (heard) {
            live.remove(incarnation);
        }
        return heard;
    }
}
