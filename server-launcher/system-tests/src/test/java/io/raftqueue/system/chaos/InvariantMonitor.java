package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.traffic.ClientThreads;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Polls every slot several times a second, and checks that each term has one leader and that equal indexes have equal
 * state hashes.
 */
final class InvariantMonitor implements AutoCloseable {
    private static final long POLL_MILLIS = 250;

    private final Map<Long, String> leaders = new ConcurrentHashMap<>();
    private final Map<Long, String> hashes = new ConcurrentHashMap<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final ClientThreads threads = new ClientThreads();

    InvariantMonitor(Cluster cluster) {
        for (NodeSlot slot : cluster.slots()) {
            threads.repeat("watch " + slot.number(), POLL_MILLIS, () -> {
                if (slot.isRunning()) {
                    check(slot.stats());
                }
            });
        }
    }

    private void check(JsonNode stats) {
        String id = stats.path("id").asText();
        if (stats.path("state").asText().equals("Leader")) {
            String other = leaders.putIfAbsent(stats.path("term").asLong(), id);
            if (other != null && !other.equals(id)) {
                violations.add("two leaders in term " + stats.path("term").asLong() + ": " + other + " and " + id);
            }
        }
        long index = stats.path("state_hash_index").asLong(0);
        if (index > 0) {
            String hash = stats.path("state_hash").asText();
            String other = hashes.putIfAbsent(index, hash);
            if (other != null && !other.equals(hash)) {
                violations.add("states differ at index " + index + ": " + hash + " on " + id + ", " + other
                        + " on another member");
            }
        }
    }

    /** Returns the number of terms in which a leader was observed, minus one. */
    int leaderChanges() {
        return Math.max(0, leaders.size() - 1);
    }

    List<String> violations() {
        return violations;
    }

    @Override
    public void close() throws InterruptedException {
        threads.stop();
    }
}
