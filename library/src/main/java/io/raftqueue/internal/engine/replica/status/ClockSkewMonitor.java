package io.raftqueue.internal.engine.replica.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs which member has a skewed wall clock, and when all agree again. Each message carries its send time by the
 * sender's clock, so this needs no extra traffic. A delayed message looks like a clock that is behind, so the least
 * delayed message of two time windows is used.
 *
 * <p>The log names a node whose clock differs from the others by more than 5 s. Skew is detected from sent messages, so an idle
 * cluster does not notice it, but {@code raftqueue_clock_seconds} always shows each node's clock.
 */
public final class ClockSkewMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMonitor.class);
    private static final String AGREE = " agree again";
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SKEWED_MILLIS = 5_000;
    /** Less than {@link #SKEWED_MILLIS}, for hysteresis. */
    private static final long IN_SYNC_MILLIS = 2_000;

    private static final long CLOCK_STEP_MILLIS = 1_000;

    /**
     * How far a wall clock is ahead of this machine's monotonic clock, in milliseconds, by the messages of one window.
     */
    private record Window(long begin, long ahead) {}

    /** Two windows for each member, the newer one first. */
    @GuardedBy("this")
    private final Map<String, List<Window>> windowsByMember = new HashMap<>();

    /**
     * How far this node's wall clock was ahead of its monotonic clock when {@link #windowsByMember} was last cleared.
     */
    @GuardedBy("this")
    private long baselineOffset;

    /** The members whose clocks were logged as skewed. */
    @GuardedBy("this")
    private Set<String> logged = Set.of();

    /** Records a message that has just arrived, with its send time by the sender's clock. */
    public synchronized void recordSendTime(String member, long sentAtMillis, long now) {
        long ahead = sentAtMillis - TimeUnit.NANOSECONDS.toMillis(now);
        windowsByMember.merge(member, List.of(new Window(now, ahead)), (windows, one) -> {
            Window newest = windows.get(0);
            if (now - newest.begin() >= WINDOW_NANOS) {
                return List.of(one.get(0), newest);
            }
            var longer = new Window(newest.begin(), Math.max(newest.ahead(), ahead));
            return windows.size() == 1 ? List.of(longer) : List.of(longer, windows.get(1));
        });
    }

    public void check(NodeStatus status, long wallMillis, long now) {
        lines(status, wallMillis - TimeUnit.NANOSECONDS.toMillis(now)).forEach(line -> {
            if (line.endsWith(AGREE)) {
                LOG.info(line);
            } else {
                LOG.warn(line);
            }
        });
    }

    /**
     * @param localOffset how far this node's wall clock is ahead of its monotonic clock
     */
    private synchronized List<String> lines(NodeStatus status, long localOffset) {
        Set<String> members = status.members().stream().map(MemberStatus::id).collect(Collectors.toSet());
        windowsByMember.keySet().retainAll(members);
        if (Math.abs(localOffset - baselineOffset) > CLOCK_STEP_MILLIS) {
            baselineOffset = localOffset;
            windowsByMember
                    .clear(); // the clock was stepped, or the machine was suspended along with its monotonic clock
        }
        Map<String, Long> clocks = new TreeMap<>();
        windowsByMember.forEach((member, windows) -> {
            if (windows.size() == 2) {
                clocks.put(
                        member, Math.max(windows.get(0).ahead(), windows.get(1).ahead()));
            }
        });
        if (clocks.isEmpty()) {
            return List.of();
        }
        clocks.put(status.id(), localOffset);
        long reference = localOffset;
        List<String> inSync = agreeing(clocks, localOffset);
        for (long other : clocks.values()) {
            List<String> agreeing = agreeing(clocks, other);
            if (agreeing.size() > inSync.size()) {
                reference = other;
                inSync = agreeing;
            }
        }
        List<String> lines = new ArrayList<>();
        Set<String> skewed = new HashSet<>(logged);
        skewed.removeIf(member -> clocks.containsKey(member) || !members.contains(member));
        for (Map.Entry<String, Long> clock : clocks.entrySet()) {
            String member = clock.getKey();
            long ahead = clock.getValue() - reference;
            if (Math.abs(ahead) > (logged.contains(member) ? IN_SYNC_MILLIS : SKEWED_MILLIS)) {
                skewed.add(member);
                if (!logged.contains(member)) {
                    lines.add("the clock of " + member + " is " + Math.abs(ahead) / 1_000 + " s "
                            + (ahead > 0 ? "ahead of" : "behind") + " that of " + String.join(" and ", inSync)
                            + ": correct the one that is wrong, and synchronize it with NTP; sentAt and the"
                            + " age of messages are off by as much");
                }
            }
        }
        if (skewed.isEmpty() && !logged.isEmpty()) {
            lines.add("the clocks of " + String.join(" and ", clocks.keySet()) + AGREE);
        }
        logged = skewed;
        return lines;
    }

    /** The members whose clocks show about the same. */
    private static List<String> agreeing(Map<String, Long> clocks, long clock) {
        return clocks.entrySet().stream()
                .filter(entry -> Math.abs(entry.getValue() - clock) <= SKEWED_MILLIS)
                .map(Map.Entry::getKey)
                .toList();
    }
}
