package io.raftqueue.spring.lifecycle;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.springframework.beans.factory.DisposableBean;

/** Writes what monitoring would see of the cluster to the journal, whenever it changes. It only reads. */
final class StatusReporter implements DisposableBean {
    /** The sorted names of the voters that this node reaches, or none if it is not ready. */
    static final String VOTERS = "voters";

    /** The sorted names of all members. */
    static final String MEMBERS = "members";

    static final String TIME_TO_LIVE = "timeToLive";

    /**
     * Once the traffic has ended: the queues with ready or leased messages, which would raise an alert if they stayed. Handover
     * notes may stay for minutes; {@code HandoverTest} shows that they expire before the alert.
     */
    static final String BACKLOG = "backlog";

    private final Service service;
    private final RaftNode node;
    private final Map<String, String> reported = new HashMap<>();
    private final Set<String> deadLetters = new HashSet<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    StatusReporter(Service service, RaftNode node) {
        this.service = service;
        this.node = node;
        timer.scheduleWithFixedDelay(this::report, 0, 200, TimeUnit.MILLISECONDS);
    }

    private void report() {
        NodeStatus status = node.status();
        report(VOTERS, names(status, member -> status.ready() && member.voter() && member.reachable()));
        report(MEMBERS, names(status, member -> true));
        try {
            List<QueueStats> queues = node.queues();
            queues.stream().filter(queue -> queue.dead() > 0).forEach(this::reportDeadLetters);
            queues.stream()
                    .filter(queue -> queue.name().equals("billing"))
                    .forEach(queue ->
                            report(TIME_TO_LIVE, queue.settings().timeToLive().toHours() + "h"));
            if (service.isFinishing()) {
                report(
                        BACKLOG,
                        queues.stream()
                                .filter(queue -> queue.depth() + queue.leased() + queue.blocked() > 0)
                                .map(QueueStats::name)
                                .filter(name -> !name.endsWith(".handover"))
                                .toList());
            }
        } catch (RaftQueueException e) {
            report("error", e);
        }
    }

    private static List<String> names(NodeStatus status, Predicate<MemberStatus> condition) {
        return status.members().stream()
                .filter(condition)
                .map(MemberStatus::id)
                .sorted()
                .toList();
    }

    private void reportDeadLetters(QueueStats queue) {
        for (var dead :
                node.queue(queue.name(), PayloadCodec.string()).deadLetters().browse(100)) {
            if (deadLetters.add(dead.message().payload())) {
                service.log(Kind.DEAD, dead.message().payload(), dead.reason() + " " + dead.error());
            }
        }
    }

    private void report(String aspect, Object value) {
        if (!value.toString().equals(reported.put(aspect, value.toString()))) {
            service.log(Kind.STATUS, aspect, value);
        }
    }

    @Override
    public void destroy() {
        timer.shutdownNow();
    }
}
