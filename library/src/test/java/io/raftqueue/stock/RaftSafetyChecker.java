package io.raftqueue.stock;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks Raft's safety properties for either implementation and records violations. */
public final class RaftSafetyChecker {
    private final List<Long> agreed = new ArrayList<>();
    private final Map<Long, String> leaders = new HashMap<>();
    private final List<Long> acked = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private long maxAckedPosition;
    private int completedReads;

    public List<String> violations() {
        return violations;
    }

    public int acked() {
        return acked.size();
    }

    public int completedReads() {
        return completedReads;
    }

    public void addViolation(String description) {
        violations.add(description);
    }

    /** All servers apply the same values in the same order. */
    public void applied(String server, int position, long value) {
        if (position > agreed.size()) {
            agreed.add(value);
        } else if (agreed.get(position - 1) != value) {
            addViolation("agreement: " + server + " applies " + value + " as number " + position + ", another applied "
                    + agreed.get(position - 1));
        }
    }

    /** One leader per term. */
    public void leads(String server, long term) {
        String other = leaders.putIfAbsent(term, server);
        if (other != null && !other.equals(server)) {
            addViolation("election: " + server + " leads term " + term + ", and so does " + other);
        }
    }

    public void acked(long value, long position) {
        acked.add(value);
        maxAckedPosition = Math.max(maxAckedPosition, position);
    }

    /** Returns the number of writes that a read started now must see. */
    public long onReadStarted() {
        return maxAckedPosition;
    }

    public void onReadCompleted(long called, long count) {
        completedReads++;
        if (count < called) {
            addViolation("stale read: saw " + count + " writes, " + called + " were acked before it was called");
        }
    }

    /** No acked write is lost. */
    public void checkFinalState(List<Long> values) {
        for (long value : acked) {
            if (!values.contains(value)) {
                addViolation("lost: " + value + " was acked and is not there at the end");
            }
        }
    }
}
