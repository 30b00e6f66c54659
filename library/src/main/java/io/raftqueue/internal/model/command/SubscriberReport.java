package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A subscription together with the state of its queue.
 *
 * @param backlog the ready, leased and delayed messages of that queue
 * @param full see {@link SubscriberStats#isFull}
 * @param heapFull whether the node that answered refuses sends to that queue which need heap
 */
public record SubscriberReport(SubscriberStats stats, long backlog, boolean full, boolean heapFull) {
    /**
     * Returns the subscriptions of a queue, sorted by subscriber.
     *
     * @param queues returns the stats of a queue, or null if it does not exist
     */
    public static List<SubscriberReport> of(
            String topic, Function<String, @Nullable ReplicatedQueueStats> queues, Predicate<String> isHeapFull) {
        ReplicatedQueueStats found = queues.apply(topic);
        List<SubscriberReport> reports = new ArrayList<>();
        for (SubscriberStats subscriber : (found == null ? TopicStats.NONE : found.topic()).subscribers()) {
            ReplicatedQueueStats queue = queues.apply(subscriber.queue());
            if (queue != null) { // otherwise it is being deleted, with its subscriptions
                reports.add(new SubscriberReport(
                        subscriber, queue.liveMessages(), subscriber.isFull(queue), isHeapFull.test(queue.name())));
            }
        }
        return reports;
    }

    /** Whether it refuses matching sends now. The heap refuses them whatever the subscription says. */
    public boolean blocks() {
        return heapFull || (full && !stats.subscriber().dropWhenFull());
    }

    /** Whether it misses matching sends now. */
    public boolean drops() {
        return full && stats.subscriber().dropWhenFull();
    }

    static void writeAll(List<SubscriberReport> reports, WireWriter out) {
        out.putVarint(reports.size());
        for (SubscriberReport report : reports) {
            report.stats.write(out);
            out.putVarint(report.backlog).putFlag(report.full).putFlag(report.heapFull);
        }
    }

    static List<SubscriberReport> readAll(WireReader in) {
        List<SubscriberReport> reports = new ArrayList<>();
        for (int left = in.getCount(0, Subscriber.MAX_SUBSCRIBERS, 11, "number of subscriptions"); left > 0; left--) {
            reports.add(new SubscriberReport(
                    SubscriberStats.read(in), in.getNumber("backlog"), in.getFlag(), in.getFlag()));
        }
        return reports;
    }
}
