package io.raftqueue.system.chaos;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks the delivery guarantees: no delivery after a confirmed ack, none before the previous lease expired, one
 * message per group at a time and in order, accurate delivery counts, and every message acknowledged or dead-lettered.
 * It sees all senders and workers of its queue and the start and end time of each call, so it reports only what no
 * ordering of events can explain.
 *
 * <p>Each message is a number. Within a group, a message is sent only after the previous one was stored.
 */
final class DeliveryChecker {
    private final int maxDeliveries;
    private final Map<Long, Job> jobs = new HashMap<>();
    private final Map<String, TreeMap<Long, Job>> groups = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int leasesInFlight;
    private int unknownLeases;
    private long leases;
    private long redeliveries;

    /** How a worker settles a delivery. */
    enum Settlement {
        ACK,
        NACK,
        RELEASE,
        REJECT
    }

    private static final class Job {
        final long value;
        final @Nullable String group;
        final List<Delivery> deliveries = new ArrayList<>();

        @Nullable
        String id;

        @Nullable
        Delivery acked;

        long ackedAt;
        boolean rejected;

        Job(long value, @Nullable String group) {
            this.value = value;
            this.group = group;
        }
    }

    /** A delivery held by a worker. */
    static final class Delivery {
        private final Job job;
        private final int count;
        private final long requestedAt;
        private final long responded;
        private long leaseExpiry;
        private @Nullable Settlement settlement;

        private Delivery(Job job, int count, long requestedAt, long responded, long leaseExpiry) {
            this.job = job;
            this.count = count;
            this.requestedAt = requestedAt;
            this.responded = responded;
            this.leaseExpiry = leaseExpiry;
        }
    }

    DeliveryChecker(int maxDeliveries) {
        this.maxDeliveries = maxDeliveries;
    }

    synchronized void onSendStart(long value, @Nullable String group) {
        Job job = new Job(value, group);
        jobs.put(value, job);
        if (group != null) {
            groups.computeIfAbsent(group, name -> new TreeMap<>()).put(value, job);
        }
    }

    synchronized void onSent(long value, String id) {
        recordId(jobs.get(value), id);
    }

    private void recordId(Job job, String id) {
        if (job.id != null && !job.id.equals(id)) {
            addViolation(job, "was sent with a key and is stored as " + job.id + " and as " + id);
        }
        job.id = id;
    }

    synchronized void onLeaseStart() {
        leasesInFlight++;
    }

    /**
     * @param responded false if the outcome of the request is unknown
     */
    synchronized void onLeaseEnd(boolean responded) {
        leasesInFlight--;
        unknownLeases += responded ? 0 : 1;
    }

    /**
     * Records a delivery to a worker.
     *
     * @param requestedAt when the request started; the lease started no earlier
     */
    synchronized Delivery onDelivery(
            long value, String id, int count, long requestedAt, long responded, long leaseNanos) {
        Job job = jobs.get(value);
        if (job == null) {
            job = new Job(value, null);
            addViolation(job, "was delivered but never sent");
        }
        recordId(job, id);
        var delivery = new Delivery(job, count, requestedAt, responded, requestedAt + leaseNanos);
        if (count > maxDeliveries) {
            addViolation(job, "had delivery " + count + " of " + maxDeliveries);
        }
        if (job.acked != null && (requestedAt > job.ackedAt || count > job.acked.count)) {
            addViolation(job, "was redelivered after its ack was confirmed");
        }
        Set<Integer> before = new HashSet<>();
        for (Delivery other : job.deliveries) {
            compare(other, delivery);
            if (other.count < count) {
                before.add(other.count);
            }
        }
        if (count - 1 > before.size() + unknownLeases + leasesInFlight) {
            addViolation(job, "had delivery count " + count + " after " + before.size() + " deliveries");
        }
        job.deliveries.add(delivery);
        leases++;
        redeliveries += count > 1 ? 1 : 0;
        checkGroupOrder(delivery);
        return delivery;
    }

    private void compare(Delivery one, Delivery two) {
        Delivery first = one.count <= two.count ? one : two;
        Delivery second = first == one ? two : one;
        if (first.settlement == null && first.count == second.count) {
            addViolation(first.job, "was delivered twice with delivery count " + first.count);
        } else if (first.settlement == null && second.responded < first.leaseExpiry) {
            addViolation(
                    first.job,
                    "was redelivered " + (first.leaseExpiry - second.responded) / 1_000_000
                            + " ms before its lease expired");
        }
    }

    /** Checks that within a group no message is delivered before its predecessors are done, or after its successor. */
    private void checkGroupOrder(Delivery delivery) {
        Job job = delivery.job;
        if (job.group == null) {
            return;
        }
        TreeMap<Long, Job> group = groups.get(job.group);
        Map.Entry<Long, Job> next = group.higherEntry(job.value);
        if (next != null
                && next.getValue().deliveries.stream().anyMatch(other -> other.responded < delivery.requestedAt)) {
            addViolation(job, "was delivered after " + next.getKey() + ", the next of its group");
        }
        Map.Entry<Long, Job> last = group.lowerEntry(job.value);
        if (last != null
                && last.getValue().deliveries.stream()
                        .anyMatch(other -> other.settlement == null && delivery.responded < other.leaseExpiry)) {
            addViolation(job, "was delivered while " + last.getKey() + " of its group was leased");
        }
    }

    /** Records that a worker starts to settle a delivery, which may take effect at any time from now on. */
    synchronized void onSettleStart(Delivery delivery, Settlement settlement) {
        delivery.settlement = settlement;
        delivery.job.rejected |= settlement == Settlement.REJECT;
    }

    /**
     * Records the first response to the settlement.
     *
     * @param stale whether the receipt was stale because the message was redelivered or dead-lettered
     */
    synchronized void onSettled(Delivery delivery, boolean stale, long now) {
        Job job = delivery.job;
        if (stale) {
            if (now < delivery.leaseExpiry) {
                addViolation(job, "had a stale receipt before its lease expired");
            }
        } else if (delivery.settlement == Settlement.ACK) {
            job.acked = delivery;
            job.ackedAt = now;
            if (job.deliveries.stream().anyMatch(other -> other.count > delivery.count)) {
                addViolation(job, "was acknowledged by one worker after delivery to another");
            }
        }
    }

    synchronized void onExtended(Delivery delivery, long requestedAt, long leaseNanos) {
        delivery.leaseExpiry = Math.max(delivery.leaseExpiry, requestedAt + leaseNanos);
    }

    /**
     * Returns the violations. Call when the queue is empty and all senders and workers have their responses.
     *
     * @param dead the delivery count of each dead-lettered message
     * @param stored the total number of sends that the queue reports
     */
    synchronized List<String> finish(Map<Long, Integer> dead, long stored) {
        if (stored != jobs.size()) {
            violations.add(jobs.size() + " messages were sent, each with a key, and " + stored + " were stored");
        }
        for (Job job : jobs.values()) {
            Integer deliveries = dead.get(job.value);
            if (deliveries == null && job.acked == null) {
                addViolation(job, "is lost");
            } else if (deliveries != null && job.acked != null) {
                addViolation(job, "is dead-lettered although it was acknowledged");
            } else if (deliveries != null && deliveries < maxDeliveries && !job.rejected) {
                addViolation(job, "is dead-lettered after " + deliveries + " deliveries without being rejected");
            }
        }
        return List.copyOf(violations);
    }

    /** Returns stats that show how much the run exercised. */
    synchronized Map<String, Long> stats() {
        Map<String, Long> stats = new TreeMap<>();
        stats.put("leases", leases);
        stats.put("redeliveries", redeliveries);
        stats.put(
                "messages acknowledged by workers",
                jobs.values().stream().filter(job -> job.acked != null).count());
        return stats;
    }

    private void addViolation(Job job, String description) {
        violations.add(
                "message " + job.value + (job.group == null ? "" : " of group " + job.group) + " " + description);
    }
}
