package io.raftqueue;

import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.OptionalMetric;
import io.raftqueue.internal.model.spi.OptionalSeries;
import io.raftqueue.internal.model.spi.ProblemCounts;
import io.raftqueue.internal.model.spi.QueueMetric;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.internal.model.spi.VoterFigures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A gauge or counter of a node, member, queue, topic or subscription, as exposed by {@code GET /metrics}. Use {@link #follow} to register
 * all metrics with a metrics library such as Micrometer. Thread-safe.
 */
public final class Metric {
    private static final List<Kind<NodeStatus>> NODE_METRICS = nodeMetrics();

    private static final List<Kind<ProblemCounts>> PROBLEM_METRICS = ProblemCounts.GAUGES.stream()
            .map(gauge -> new Kind<ProblemCounts>(gauge.name(), false, gauge.description(), gauge.value()::applyAsInt))
            .toList();

    private static final List<Kind<MemberStatus>> MEMBER_METRICS = List.of(
            new Kind<>(
                    "raftqueue_member_reachable",
                    false,
                    "1 if this node can reach the member: at 0, start the member or check the network "
                            + "between them",
                    member -> member.reachable() || member.self() ? 1 : 0),
            new Kind<>(
                    "raftqueue_member_voter",
                    false,
                    "1 if the member votes: at 0, it stands by or is catching up, and does not count toward the majority",
                    member -> member.voter() ? 1 : 0),
            new Kind<>(
                    "raftqueue_member_lag",
                    false,
                    "Log entries that the member is behind, known only on the leader: if it grows, the "
                            + "member cannot keep up",
                    member -> member.lag() < 0 ? Double.NaN : member.lag()));

    private final Kind<?> kind;
    private final List<String> labels;
    private final DoubleSupplier value;

    /**
     * The definition shared by all metrics with the same name.
     *
     * @param value returns NaN if the value is unknown
     */
    record Kind<S>(String name, boolean counter, String description, ToDoubleFunction<S> value) {
        /**
         * @param source returns null if the queue or member no longer exists
         */
        Metric of(Supplier<? extends @Nullable S> source, List<String> labels) {
            return new Metric(this, labels, () -> {
                S current = source.get();
                return current == null ? Double.NaN : value.applyAsDouble(current);
            });
        }
    }

    private Metric(Kind<?> kind, List<String> labels, DoubleSupplier value) {
        this.kind = kind;
        this.labels = labels;
        this.value = value;
    }

    private static Kind<QueueStats> queue(QueueMetric metric, @Nullable InternalNode node) {
        return new Kind<>(
                metric.name(),
                metric.counter(),
                metric.description(),
                queue -> metric.reader().read(queue, node));
    }

    /** Returns the definitions of the metrics that each queue of this node has. */
    static List<Kind<QueueStats>> queueKinds(@Nullable InternalNode node) {
        return QueueMetric.ALL.stream().map(metric -> queue(metric, node)).toList();
    }

    private static Kind<NodeStatus> node(String name, String description, ToDoubleFunction<NodeStatus> value) {
        return new Kind<>("raftqueue_" + name, false, description, value);
    }

    private static List<Kind<NodeStatus>> nodeMetrics() {
        Stream<Kind<NodeStatus>> state = Stream.of(
                node(
                        "ready",
                        "1 if this node is ready to serve requests: at 0, its /readyz gives the reason",
                        status -> status.ready() ? 1 : 0),
                node(
                        "failed",
                        "1 if this node stopped after a fatal error: check its log, fix the cause and " + "restart it",
                        status -> status.failed() ? 1 : 0),
                node(
                        "leader",
                        "1 on the leader: if no node reports 1, requests wait until enough members are " + "back up",
                        status -> status.role() == Role.LEADER ? 1 : 0),
                node("term", "Current Raft term: it increases with every election", NodeStatus::term),
                node(
                        "commit_index",
                        "Last log entry that this node knows to be stored on a majority: it increases "
                                + "while the cluster makes progress",
                        NodeStatus::commitIndex),
                node(
                        "applied_index",
                        "Last log entry applied to this node's queues: if it falls behind "
                                + "raftqueue_commit_index, the node is too slow",
                        NodeStatus::appliedIndex),
                node(
                        "last_log_index",
                        "Last entry in this node's log: if it runs ahead of raftqueue_commit_index, no "
                                + "majority is responding",
                        NodeStatus::lastLogIndex),
                node(
                        "members",
                        "Nodes in the cluster: includes standbys and those that are catching up, which have no vote",
                        status -> status.members().size()),
                node(
                        VoterFigures.STANDBYS,
                        "Reachable standbys, known with the voters option: at 0, no member can replace a voter that fails",
                        status -> status.figures().getOrDefault(VoterFigures.STANDBYS, Double.NaN)),
                node(
                        "clock_seconds",
                        "This machine's clock, in seconds since 1970: correct it if it differs from the "
                                + "other nodes' clocks",
                        status -> System.currentTimeMillis() / 1000.0));
        Stream<Kind<NodeStatus>> gauges =
                Stream.of(NodeFigure.values()).map(gauge -> figure(gauge.key(), gauge.description()));
        Stream<Kind<NodeStatus>> repair = Stream.of(
                figure(
                        RepairFigures.DAMAGED_FILES,
                        "Damaged files of this node: it repairs them from the other members, but check its disk"),
                figure(
                        RepairFigures.MISSING_BODIES,
                        "Message bodies that this node has yet to repair: if it stays above 0, no reachable member has them"),
                figure(
                        RepairFigures.VERIFIED_SECONDS,
                        "When this node last finished verifying its files, in seconds since 1970: it does so after a start, and at least weekly"));
        return Stream.of(state, gauges, repair).flatMap(kinds -> kinds).toList();
    }

    private static Kind<NodeStatus> figure(String key, String description) {
        return node(key, description, status -> status.figures().getOrDefault(key, Double.NaN));
    }

    /**
     * Returns a snapshot of the metrics for the given status and stats. Metrics with the same name are adjacent. The
     * heap, disk, waiting consumers and refused sends of a queue are unknown here; {@link #follow} reports them, the
     * counts of problems, and the metrics of topics and outcomes.
     */
    public static List<Metric> of(NodeStatus status, List<QueueStats> queues) {
        List<Metric> all = new ArrayList<>();
        NODE_METRICS.forEach(kind -> all.add(kind.of(() -> status, List.of())));
        MEMBER_METRICS.forEach(kind ->
                status.members().forEach(member -> all.add(kind.of(() -> member, List.of("member", member.id())))));
        queueKinds(null)
                .forEach(kind ->
                        queues.forEach(queue -> all.add(kind.of(() -> queue, List.of("queue", queue.name())))));
        return all;
    }

    /** Returns the live metrics of the node itself. */
    static Stream<Metric> ofNode(InternalNode node, CounterBaselines baselines) {
        Supplier<NodeStatus> status = () -> {
            baselines.tryStart(); // whoever sees a ready node also sees all later changes counted
            return node.status();
        };
        return Stream.concat(
                NODE_METRICS.stream().map(kind -> kind.of(status, List.of())),
                PROBLEM_METRICS.stream().map(kind -> kind.of(node::countProblems, List.of())));
    }

    static Stream<Metric> ofMember(InternalNode node, String id) {
        return MEMBER_METRICS.stream().map(kind -> kind.of(() -> member(node, id), List.of("member", id)));
    }

    static Metric ofChange(InternalNode node, String change) {
        return new Kind<Double>(VoterFigures.CHANGE_METRIC, false, VoterFigures.CHANGE_HELP, Double::doubleValue)
                .of(() -> VoterFigures.changeTimes(node.voterStatus()).get(change), List.of("change", change));
    }

    /** @param baselines what the counters count from */
    static Stream<Metric> ofQueue(
            InternalNode node, String name, List<Kind<QueueStats>> kinds, CounterBaselines baselines) {
        List<String> labels = List.of("queue", name);
        Supplier<@Nullable QueueStats> stats = () -> node.queueStats(name);
        return kinds.stream()
                .map(kind -> kind.counter()
                        ? new Metric(kind, labels, () -> baselines.increase(name, kind.value()))
                        : kind.of(stats, labels));
    }

    static Metric ofOptional(OptionalSeries series, CounterBaselines baselines) {
        OptionalMetric<?> metric = series.metric();
        DoubleSupplier value =
                metric.counter() ? () -> baselines.increaseOfSeries(series.id(), series.value()) : series.value();
        return new Kind<>(metric.name(), metric.counter(), metric.description(), DoubleSupplier::getAsDouble)
                .of(() -> value, series.labels());
    }

    /** Returns the current values of a queue's optional metrics, by {@link OptionalSeries#id}. */
    static Map<String, Double> optionalValues(InternalNode node, String queue) {
        return OptionalSeries.of(node, queue).stream()
                .collect(Collectors.toMap(
                        OptionalSeries::id, series -> series.value().getAsDouble()));
    }

    private static @Nullable MemberStatus member(InternalNode node, String id) {
        for (MemberStatus member : node.status().members()) {
            if (member.id().equals(id)) {
                return member;
            }
        }
        return null;
    }

    /**
     * Registers all metrics of a node and keeps the registry in sync as queues and members are added and removed. Each
     * metric is strongly reachable until it is removed, so the registry may hold it weakly. Counters start at 0, when this
     * method is called or, if that is later, when the node becomes ready.
     *
     * <p>A registry needs 6 KB or more for the metrics of a queue. So they are registered for 5 queues per MiB of the
     * maximum heap, and for at least 1,000. Further queues get only the gauges
     * that report refusals for lack of heap, and a warning is logged. Topics, subscriptions and outcomes get five metrics for each of
     * those queues.
     *
     * @param register registers a metric and returns the registry's handle for it. Called during this method, and later
     *     on one of the node's threads
     * @param remove receives that handle when the queue or member is removed
     * @return an action that unregisters all metrics. Run it if the registry outlives the node
     */
    public static <M> Runnable follow(
            RaftNode node, Function<? super Metric, ? extends M> register, Consumer<? super M> remove) {
        var binding = new MetricsBinding<M>(InternalNode.of(node), register, remove, MetricsBinding.defaultLimit());
        node.addListener(binding);
        binding.baselines.start();
        binding.sync();
        return binding::close;
    }

    /** Returns the metric name, such as {@code raftqueue_queue_depth}. */
    public String name() {
        return kind.name();
    }

    /** Returns the help text: what is measured, and how to interpret a high value. */
    public String description() {
        return kind.description();
    }

    /** Returns whether this is a counter rather than a gauge. A counter's {@link #name} ends in {@code _total}. */
    public boolean counter() {
        return kind.counter();
    }

    /**
     * Returns the label's name and value, such as {@code queue} and {@code orders}, or an empty array for a node
     * metric. The metric of a subscription has two such pairs, for {@code topic} and {@code subscriber}.
     */
    public String[] labels() {
        return labels.toArray(String[]::new);
    }

    /** Returns the current value, or NaN if it is unknown. Reads local state only and never blocks. */
    public double value() {
        return value.getAsDouble();
    }

    @Override
    public String toString() {
        return name() + labels + " " + value();
    }
}
