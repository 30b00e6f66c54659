package io.raftqueue.internal.model.spi;

import io.raftqueue.QueueStats;
import io.raftqueue.RateLimit;
import io.raftqueue.internal.base.text.UsagePart;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The definition of a metric that every queue has. */
public record QueueMetric(String name, String description, Reader reader) {
    /** Reads the value for one queue. */
    public interface Reader {
        /**
         * Returns NaN if the value is unknown.
         *
         * @param node the node that reported the stats, if it is at hand
         */
        double read(QueueStats queue, @Nullable InternalNode node);
    }

    /** For texts that do not know what fills the share of a queue, and so must not advise deleting anything. */
    public static final String HEAP_REMEDY =
            "resume or add consumers, requeue dead letters, shorten deduplicationWindow if keys take" + " the most, or "
                    + UsagePart.MORE_HEAP + "; the node's log names the largest part";

    public static final List<QueueMetric> ALL = List.of(
            queue("depth", "Ready messages: if it grows, consumers are too slow or not running", QueueStats::depth),
            queue(
                    "blocked",
                    "Ready messages that wait for an earlier message of their group: they are included in"
                            + " the depth but cannot be delivered yet",
                    QueueStats::blocked),
            queue(
                    "leased",
                    "Messages currently leased: at 100000 no more are leased, and consumers wait",
                    QueueStats::leased),
            queue(
                    "delayed",
                    "Delayed messages: they were sent with a delay or are in retry backoff",
                    QueueStats::delayed),
            queue(
                    "dead",
                    "Dead letters: GET /queues/NAME/messages?state=dead shows the reasons; requeue or " + "delete them",
                    QueueStats::dead),
            new QueueMetric(
                    "raftqueue_queue_dead_moved",
                    "Dead letters that wait in the queue's deadLetterQueue: the command queue errors shows the reasons",
                    (queue, node) -> node == null ? Double.NaN : node.countMoved(queue)),
            queue(
                    "bytes",
                    "Payload bytes of all messages except dead letters: sends are rejected at the queue's"
                            + " maxBytes",
                    QueueStats::bytes),
            queue(
                    "in_flight",
                    "Messages that this node has removed but not yet passed to a caller: slow clients " + "raise it",
                    QueueStats::inFlight),
            queue(
                    "oldest_age_millis",
                    "Age of the first ready message in milliseconds, by this machine's clock: if it grows, no "
                            + "consumer is receiving",
                    QueueStats::oldestAgeMillis),
            queue("sent_total", "Messages accepted: its rate is the send throughput", QueueStats::sent),
            queue(
                    "taken_total",
                    "Messages removed by receives without a lease: includes those that were returned to " + "the queue",
                    queue -> queue.taken() + queue.putBack()), // a counter must not decrease
            queue(
                    "put_back_total",
                    "Messages returned to the queue because their receiver was gone: if it grows fast, "
                            + "clients time out too early",
                    QueueStats::putBack),
            queue(
                    "acknowledged_total",
                    "Messages acknowledged: its rate is the processing throughput",
                    QueueStats::acked),
            queue(
                    "redelivered_total",
                    "Redeliveries of leased messages: if it grows fast, workers are failing, crashing or "
                            + "exceeding their leases",
                    QueueStats::redelivered),
            queue(
                    "failed_total",
                    "Deliveries that were nacked or rejected, or whose lease expired: if it grows as fast as "
                            + "deliveries, every handler fails",
                    QueueStats::failed),
            queue(
                    "leases_refused",
                    "1 if this node refuses new leases from the queue because it has used up its share of the heap: "
                            + HEAP_REMEDY,
                    queue -> queue.leasesRefused() ? 1 : 0),
            new QueueMetric(
                    "raftqueue_queue_sends_refused",
                    "1 if this node refuses sends to the queue with a delay, group, priority, name, tenant or key because it"
                            + " has used up its share of the heap: " + HEAP_REMEDY,
                    QueueMetric::sendsRefused),
            load(
                    "heap_bytes",
                    "Heap bytes of the queue's tracked messages, keys and outcomes, with an allowance for snapshots: "
                            + "the largest queue is refused first",
                    NodeLoad.OfQueue::heapBytes),
            load(
                    "disk_bytes",
                    "Approximate disk bytes of the queue's messages, dead letters, errors and results: "
                            + "a message that subscribers share counts for each",
                    NodeLoad.OfQueue::diskBytes),
            load(
                    "waiting_consumers",
                    "Consumers that wait on this node for a message of the queue: "
                            + "long polls, blocked callers and idle workers",
                    NodeLoad.OfQueue::waitingConsumers),
            load(
                    "disk_refused",
                    "1 if this node refuses sends to the queue because it has used up its share of the disk: "
                            + "\"queue status\" names what takes the most and its remedy; or " + UsagePart.MORE_DISK,
                    load -> load.diskRefused() ? 1 : 0),
            queue(
                    "rate_limit",
                    "Deliveries per second that the queue's rateLimit allows, or 0 if it has none: a backlog that drains at this rate needs no more workers",
                    QueueMetric::rateLimitPerSecond),
            queue(
                    "dead_lettered_total",
                    "Messages dead-lettered: they reached the delivery limit, were rejected or expired",
                    QueueStats::setAside),
            queue(
                    "expired_total",
                    "Messages dropped because their time to live expired: consumers were too slow",
                    QueueStats::expired),
            queue("purged_total", "Messages removed manually: by a purge or by id", QueueStats::purged),
            queue(
                    "refused_total",
                    "Messages rejected because the queue was full: add consumers, or raise its "
                            + "maxMessages or maxBytes",
                    QueueStats::refused));

    private static QueueMetric queue(String name, String description, ToDoubleFunction<QueueStats> value) {
        return new QueueMetric("raftqueue_queue_" + name, description, (queue, node) -> value.applyAsDouble(queue));
    }

    private static QueueMetric load(String name, String description, ToDoubleFunction<NodeLoad.OfQueue> value) {
        return new QueueMetric("raftqueue_queue_" + name, description, (queue, node) -> {
            NodeLoad.OfQueue load = (node == null ? NodeLoad.UNKNOWN : node.load()).of(queue.name());
            return load.isKnown() ? value.applyAsDouble(load) : Double.NaN;
        });
    }

    /** Returns 0 if the queue has no rate limit. */
    public static double rateLimitPerSecond(QueueStats queue) {
        RateLimit limit = queue.settings().rateLimit();
        return limit == null ? 0 : 1000.0 * limit.messages() / limit.period().toMillis();
    }

    private static double sendsRefused(QueueStats queue, @Nullable InternalNode node) {
        if (node != null && node.rawQueues() != null) {
            return node.refusesSends(queue.name()) ? 1 : 0;
        }
        return Double.NaN;
    }

    public boolean counter() {
        return name.endsWith("_total");
    }
}
