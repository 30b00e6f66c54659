package io.raftqueue.internal.member;

import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.spi.NodeLoad;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** Combines the accounts of a member's replica with those of its consumers and its HTTP servers. */
final class MemberLoad implements NodeLoad {
    private static final long REPORT_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Report(ConnectionUsage usage, long nanos) {}

    private final Replica replica;
    private final ToIntFunction<String> waitingConsumers;
    private final Clock clock;
    private final Map<Object, Report> reports = new ConcurrentHashMap<>();

    MemberLoad(Replica replica, ToIntFunction<String> waitingConsumers, Clock clock) {
        this.replica = replica;
        this.waitingConsumers = waitingConsumers;
        this.clock = clock;
    }

    @Override
    public OfQueue of(String queue) {
        QueueUsage usage = replica.usage(queue);
        return new OfQueue(
                usage.heap(), usage.disk(), waitingConsumers.applyAsInt(queue), replica.refusesSendsForDisk(queue));
    }

    @Override
    public QueueUsage usage(String queue) {
        return replica.usage(queue);
    }

    @Override
    public void report(Object server, ConnectionUsage usage) {
        reports.put(server, new Report(usage, clock.nanoTime()));
    }

    private List<ConnectionUsage> servers() {
        long now = clock.nanoTime();
        reports.values().removeIf(report -> now - report.nanos() > REPORT_TTL_NANOS);
        return reports.values().stream().map(Report::usage).toList();
    }

    @Override
    public List<Shortage> shortages() {
        List<Shortage> all = new ArrayList<>(replica.shortages());
        for (ConnectionUsage server : servers()) {
            if (Shortage.isNear(server.waiting(), server.waitLimit())) {
                all.add(ofWaits(server));
            }
            if (Shortage.isNear(server.open(), server.maxOpen())) {
                all.add(new Shortage(
                        "connections-short",
                        false,
                        String.format(
                                Locale.ROOT,
                                "%s has %,d of at most %,d HTTP connections",
                                replica.id(),
                                server.open(),
                                server.maxOpen()),
                        "Let clients reuse their connections, or spread them over the nodes.",
                        List.of()));
            }
        }
        all.sort(Comparator.comparing(shortage -> !shortage.refusing()));
        return all;
    }

    private Shortage ofWaits(ConnectionUsage server) {
        List<Map.Entry<String, Integer>> largest = server.waitsByQueue().entrySet().stream()
                .filter(queue -> Shortage.standsOut(queue.getValue(), server.waiting()))
                .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                .limit(Shortage.MAX_NAMED)
                .toList();
        long limit = server.waitLimit();
        // Waits end and begin all the time, so a queue within a hundredth of its share has some of them refused.
        boolean refusing = !ConnectionUsage.WAIT_RULE.allows(
                largest.isEmpty() ? 0 : largest.get(0).getValue(), 1 + limit / 100, limit - server.waiting());
        String users = largest.isEmpty()
                ? "no queue stands out"
                : largest.stream()
                        .map(queue -> String.format(Locale.ROOT, "queue %s has %,d", queue.getKey(), queue.getValue()))
                        .collect(Collectors.joining(", "));
        return new Shortage(
                "waits-short",
                refusing,
                String.format(
                        Locale.ROOT,
                        "%s long polls: %s. In all, %,d of at most %,d wait on %s%s",
                        refusing ? "Too many" : "Many",
                        users,
                        server.waiting(),
                        limit,
                        replica.id(),
                        refusing ? "; further ones of the largest are refused" : ""),
                "Run fewer consumers that each receive more messages, spread them over the nodes, or give the node more heap.",
                largest.stream().map(Map.Entry::getKey).toList());
    }

    /** Adds the figures of the node's HTTP servers, if it has any. */
    NodeStatus withConnections(NodeStatus status) {
        if (reports.isEmpty()) {
            return status;
        }
        Map<String, Double> figures = new TreeMap<>(status.figures());
        for (ConnectionUsage server : servers()) {
            figures.merge(NodeFigure.HTTP_CONNECTIONS.key(), (double) server.open(), Double::sum);
            figures.merge(NodeFigure.HTTP_CONNECTIONS_LIMIT.key(), (double) server.maxOpen(), Double::sum);
            figures.merge(NodeFigure.HTTP_WAITS.key(), (double) server.waiting(), Double::sum);
            figures.merge(NodeFigure.HTTP_WAITS_LIMIT.key(), (double) server.waitLimit(), Double::sum);
        }
        return new NodeStatus(
                status.id(),
                status.clusterId(),
                status.role(),
                status.leaderId(),
                status.leaderRaftAddress(),
                status.leaderHttpAddress(),
                status.term(),
                status.commitIndex(),
                status.appliedIndex(),
                status.lastLogIndex(),
                status.members(),
                status.notReady(),
                status.stats(),
                figures,
                status.latencies(),
                status.lastError(),
                status.failed(),
                status.removed());
    }
}
