package io.raftqueue.internal.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Notices when two processes run with copies of one data directory. Both would vote and acknowledge in the same name.
 * The messages of the first one count, and the second is refused until the first has ended or been silent for a while.
 * Each process has a random number, which tells the two apart. Thread-safe.
 */
public final class DuplicateProcesses {
    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int REMEMBERED = 256;

    /** What to do with a message: handle it, drop it, or refuse the sender. */
    public enum Verdict {
        HEAR,
        /** The sender may have replaced the first process, or may run beside it: not known yet. */
        IGNORE,
        /** The first process sent again after this one, so both run. */
        REFUSE
    }

    /** @param otherAt when another process first sent a message; 0 when none did */
    private record Live(long start, long heardAt, long otherAt) {}

    /** In the order of their last messages. */
    @GuardedBy("this")
    private final Map<UUID, Live> live = new LinkedHashMap<>(64, 0.75f, true);

    private final Predicate<UUID> members;

    /** @param members whether an incarnation is a member; members are never forgotten */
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

    /** Makes room, but never forgets a member: otherwise another process could send in its name. */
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
     * That process disconnected, so another one may replace it.
     *
     * @return whether its messages counted until now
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
