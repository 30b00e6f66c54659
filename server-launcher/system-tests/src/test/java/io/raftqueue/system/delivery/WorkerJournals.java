package io.raftqueue.system.delivery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the deliveries that {@link WorkerProcess}es recorded while they were being killed. Deliveries are ordered by
 * the log entry that leased them, taken from the receipt, so the arrival time of a response does not matter.
 *
 * <p>A message may be leased for a worker that is killed before it gets the response. The node then releases the
 * message: it returns to its old position, that delivery does not count, and later messages may have been delivered in
 * the meantime. So first deliveries may be late, but no more of them than killed workers had requested.
 */
final class WorkerJournals {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int NO_RESPONSE = 0;

    /** Indexed by message id, then by the log entry that leased it. */
    private final Map<Long, TreeMap<Long, Delivery>> deliveries = new HashMap<>();

    /** The number of failed requests, for each of which a message may have been leased and released. */
    private int failed;

    /**
     * @param ackStatus the status of its ack, or {@link #NO_RESPONSE} if the worker was killed first
     */
    private record Delivery(int count, int ackStatus) {}

    void read(Path journal) throws IOException {
        JsonNode leased = null;
        for (String line : Files.readAllLines(journal)) {
            int status = Integer.parseInt(line.substring(0, 3));
            if (leased != null) {
                if (status < WorkerProcess.MIN_RETRY_STATUS) {
                    add(leased, status);
                    leased = null;
                }
            } else if (status == 200) {
                leased = JSON.readTree(line.substring(4)).path("messages").path(0);
                add(leased, NO_RESPONSE);
            } else if (status != 204) {
                failed++;
            }
        }
    }

    private void add(JsonNode message, int ackStatus) {
        byte[] receipt = Base64.getUrlDecoder().decode(message.path("receipt").asText());
        long entry = ByteBuffer.wrap(receipt).getLong(1 + 2 * Long.BYTES);
        add(message.path("id").asLong(), message.path("deliveryCount").asInt(), entry, ackStatus);
    }

    void add(long id, int count, long entry, int ackStatus) {
        deliveries.computeIfAbsent(id, none -> new TreeMap<>()).put(entry, new Delivery(count, ackStatus));
    }

    /**
     * Returns the violations in the deliveries of the given messages, none of which is still in the queue.
     *
     * @param sent the message ids, in send order
     * @param leases the number of leases of these messages that were not released
     * @param unanswered the maximum number of lease requests that killed workers had in flight
     */
    List<String> violations(List<Long> sent, long leases, int unanswered) {
        List<String> violations = new ArrayList<>();
        List<Long> late = new ArrayList<>();
        long counted = 0;
        long nextLeased = Long.MAX_VALUE;
        for (int i = sent.size() - 1; i >= 0; i--) {
            long id = sent.get(i);
            TreeMap<Long, Delivery> all = deliveries.getOrDefault(id, new TreeMap<>());
            if (all.isEmpty()) {
                violations.add("lost: no worker got message " + id);
                continue;
            }
            Delivery last = all.lastEntry().getValue();
            counted += last.count;
            if (last.ackStatus != NO_RESPONSE && last.ackStatus != 204) {
                violations.add("lost: no worker acknowledged message " + id + ": " + all);
            }
            if (all.headMap(all.lastKey()).values().stream().anyMatch(before -> before.ackStatus == 204)) {
                violations.add("doubled: message " + id + " was redelivered after its ack: " + all);
            }
            if (all.firstEntry().getValue().count == 1) {
                if (all.firstKey() > nextLeased) {
                    late.add(id);
                }
                nextLeased = Math.min(nextLeased, all.firstKey());
            }
        }
        if (late.size() > unanswered + failed) {
            violations.add("order: messages " + late + " came after later ones, but killed workers had requested only "
                    + unanswered);
        }
        if (counted != leases) {
            violations.add("counts: the queue reports " + leases + " deliveries, and the messages " + counted);
        }
        return violations;
    }
}
