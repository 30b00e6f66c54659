package io.raftqueue.server.chaos;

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
    private final List<String> verdicts = new ArrayList<>();
    private int asking;
    private int lost;
    private long leases;
    private long again;

    /** How a worker settles a delivery. */
    enum End {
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
        private final long asked;
        private final long answered;
        private long lastsUntil;
        private @Nullable End end;

        private Delivery(Job job, int count, long asked, long answered, long lastsUntil) {
            this.job = job;
            this.count = count;
            this.asked = asked;
            this.answered = answered;
            this.lastsUntil = lastsUntil;
        }
    }

    DeliveryChecker(int maxDeliveries) {
        this.maxDeliveries = maxDeliveries;
    }

    synchronized void sendBegins(long value, @Nullable String group) {
        Job job = new Job(value, group);
        jobs.put(value, job);
        if (group != null) {
            groups.computeIfAbsent(group, name -> new TreeMap<>()).put(value, job);
        }
    }

    synchronized void sent(long value, String id) {
        has(jobs.get(value), id);
    }

    private void has(Job job, String id) {
        if (job.id != null && !job.id.equals(id)) {
            wrong(job, "was sent with a key and is stored as " + job.id + " and as " + id);
        }
        job.id = id;
    }

    synchronized void leaseBegins() {
        asking++;
    }

    /**
     * @param responded false if the outcome of the request is unknown
     */
    synchronized void leaseEnded(boolean answered) {
        asking--;
        lost += answered ? 0 : 1;
    }

    /**
     * Records a delivery to a worker.
     *
     * @param requestedAt when the request started; the lease started no earlier
     */
    synchronized Delivery leased(long value, String id, int count, long asked, long answered, long leaseNanos) {
        Job job = jobs.get(value);
        if (job == null) {
            job = new Job(value, null);
            wrong(job, "was delivered but never sent");
        }
        has(job, id);
        var delivery = new Delivery(job, count, asked, answered, asked + leaseNanos);
        if (count > maxDeliveries) {
            wrong(job, "had delivery " + count + " of " + maxDeliveries);
        }
        if (job.acked != null && (asked > job.ackedAt || count > job.acked.count)) {
            wrong(job, "was redelivered after its ack was confirmed");
        }
        Set<Integer> before = new HashSet<>();
        for (Delivery other : job.deliveries) {
            compare(other, delivery);
            if (other.count < count) {
                before.add(other.count);
            }
        }
        if (count - 1 > before.size() + lost + asking) {
            wrong(job, "had delivery count " + count + " after " + before.size() + " deliveries");
        }
        job.deliveries.add(delivery);
        leases++;
        again += count > 1 ? 1 : 0;
        inTurn(delivery);
        return delivery;
    }

    private void compare(Delivery one, Delivery two) {
        Delivery first = one.count <= two.count ? one : two;
        Delivery second = first == one ? two : one;
        if (first.end == null && first.count == second.count) {
            wrong(first.job, "was delivered twice with delivery count " + first.count);
        } else if (first.end == null && second.answered < first.lastsUntil) {
            wrong(
                    first.job,
                    "was redelivered " + (first.lastsUntil - second.answered) / 1_000_000
                            + " ms before its lease expired");
        }
    }

    /** Checks that within a group no message is delivered before its predecessors are done, or after its successor. */
    private void inTurn(Delivery delivery) {
        Job job = delivery.job;
        if (job.group == null) {
            return;
        }
        TreeMap<Long, Job> group = groups.get(job.group);
        Map.Entry<Long, Job> next = group.higherEntry(job.value);
        if (next != null && next.getValue().deliveries.stream().anyMatch(other -> other.answered < delivery.asked)) {
            wrong(job, "was delivered after " + next.getKey() + ", the next of its group");
        }
        Map.Entry<Long, Job> last = group.lowerEntry(job.value);
        if (last != null
                && last.getValue().deliveries.stream()
                        .anyMatch(other -> other.end == null && delivery.answered < other.lastsUntil)) {
            wrong(job, "was delivered while " + last.getKey() + " of its group was leased");
        }
    }

    /** Records that a worker starts to settle a delivery, which may take effect at any time from now on. */
    synchronized void settles(Delivery delivery, End end) {
        delivery.end = end;
        delivery.job.rejected |= end == End.REJECT;
    }

    /**
     * Records the first response to the settlement.
     *
     * @param stale whether the receipt was stale because the message was redelivered or dead-lettered
     */
    synchronized void settled(Delivery delivery, boolean stale, long now) {
        Job job = delivery.job;
        if (stale) {
            if (now < delivery.lastsUntil) {
                wrong(job, "had a stale receipt before its lease expired");
            }
        } else if (delivery.end == End.ACK) {
            job.acked = delivery;
            job.ackedAt = now;
            if (job.deliveries.stream().anyMatch(other -> other.count > delivery.count)) {
                wrong(job, "was acknowledged by one worker after delivery to another");
            }
        }
    }

    synchronized void extended(Delivery delivery, long asked, long leaseNanos) {
        delivery.lastsUntil = Math.max(delivery.lastsUntil, asked + leaseNanos);
    }

    /**
     * Returns the violations. Call when the queue is empty and all senders and workers have their responses.
     *
     * @param dead the delivery count of each dead-lettered message
     * @param stored the total number of sends that the queue reports
     */
    synchronized List<String> end(Map<Long, Integer> dead, long stored) {
        if (stored != jobs.size()) {
            verdicts.add(jobs.size() + " messages were sent, each with a key, and " + stored + " were stored");
        }
        for (Job job : jobs.values()) {
            Integer deliveries = dead.get(job.value);
            if (deliveries == null && job.acked == null) {
                wrong(job, "is lost");
            } else if (deliveries != null && job.acked != null) {
                wrong(job, "is dead-lettered although it was acknowledged");
            } else if (deliveries != null && deliveries < maxDeliveries && !job.rejected) {
                wrong(job, "is dead-lettered after " + deliveries + " deliveries without being rejected");
            }
        }
        return List.copyOf(verdicts);
    }

    /** Returns stats that show how much the run exercised. */
    synchronized Map<String, Long> figures() {
        Map<String, Long> figures = new TreeMap<>();
        figures.put("leases", leases);
        figures.put("redeliveries", again);
        figures.put(
                "messages acknowledged by workers",
                jobs.values().stream().filter(job -> job.acked != null).count());
        return figures;
    }

    private void wrong(Job job, String what) {
        verdicts.add("message " + job.value + (job.group == null ? "" : " of group " + job.group) + " " + what);
    }
}
