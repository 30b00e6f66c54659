package io.raftqueue.internal.model.health;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueChanges;
import io.raftqueue.internal.model.spi.RepairFigures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the beginnings and the ends of a node's problems. It skips the queues whose problems cannot have changed. Not thread-safe. */
public final class ProblemTracker {
    /** A queue may hover at a limit, so a problem ends only this many checks after it was last seen. */
    static final int CLEAR_CHECKS = 3;

    /** A changed queue is watched until the sampler has seen the change. */
    static final int WATCH_CHECKS = 3;

    /** Every start, election and pause has these problems for a moment, so they begin only once they have lasted. */
    private static final Set<String> TRANSIENT_KINDS =
            Set.of("no-leader", "not-ready", "member-away", "standby-away", NodeHealth.DISK_HANGS);

    private static final int CONFIRM_CHECKS = 4;

    /** No stats change when a consumer waits on a topic, or when the count of moved dead letters ends. */
    private static final int REFRESH_CHECKS = 30;

    /** Stands for the node among the queues. No queue can have this name. */
    private static final String NODE = "";

    /**
     * The beginning or the end of a problem.
     *
     * @param id its kind and what it concerns, such as {@code nobody-takes orders}; the same at both
     * @param issue the problem as it was last seen
     */
    public record Change(boolean began, String id, HealthIssue issue) {}

    /** @param misses the number of checks since then that did not find it */
    private record Seen(HealthIssue issue, int misses) {}

    private final HealthMonitor health;
    private final InternalNode node;
    private final Consumer<Change> listener;

    /** The problems that have begun, by queue and id. */
    private final Map<String, Map<String, Seen>> active = new HashMap<>();

    /** The queues to check, each with the number of its last check. */
    private final Map<String, Long> watched = new HashMap<>();

    /** The queues whose problems depend on others: their subscribers, or their dead-letter queue. */
    private final Map<String, List<String>> dependencies = new HashMap<>();

    /** The number of consecutive checks that have found each transient problem, by id. */
    private final Map<String, Integer> sightings = new HashMap<>();

    private final Map<String, Long> bytes = new HashMap<>();
    private long totalBytes;
    private long version;

    /** The node's count of damage at the previous check, and as far as it has been announced. */
    private double lastFindings;

    private double announcedFindings;

    /** Counts only the checks with a leader. Without one, most problems are hidden rather than solved, so none ends. */
    private long check;

    private Set<String> nodeProblems = Set.of();

    public ProblemTracker(HealthMonitor health, Consumer<Change> listener) {
        this.health = health;
        this.node = health.node;
        this.listener = listener;
    }

    /** Reports what has changed since the previous call. Call every second. */
    public void check() {
        NodeStatus status = node.status();
        boolean current = HealthMonitor.followsCluster(status);
        check += current ? 1 : 0;
        watchChangedQueues();
        checkNode(status);
        boolean refresh = check % REFRESH_CHECKS == 0;
        if (current && (refresh || !watched.isEmpty())) {
            dependencies.forEach((queue, others) -> {
                if (refresh || others.stream().anyMatch(watched::containsKey)) {
                    watched.putIfAbsent(queue, check);
                }
            });
            checkQueues(status);
        }
    }

    private void watchChangedQueues() {
        QueueChanges changes = node.queueChanges(version);
        for (String queue : changes.deletedOf(bytes.keySet())) {
            totalBytes -= bytes.getOrDefault(queue, 0L);
            bytes.remove(queue);
            dependencies.remove(queue);
            watch(queue);
        }
        for (QueueStats queue : changes.changed()) {
            totalBytes += queue.bytes() - bytes.getOrDefault(queue.name(), 0L);
            bytes.put(queue.name(), queue.bytes());
            watch(queue.name());
        }
        version = changes.version();
    }

    private void watch(String queue) {
        watched.put(queue, check + WATCH_CHECKS);
    }

    private void checkNode(NodeStatus status) {
        Map<String, HealthIssue> found = new LinkedHashMap<>();
        for (HealthIssue issue : health.ofNode(status, totalBytes)) {
            if (issue.subjects().isEmpty()) {
                found.put(issue.kind(), issue);
            }
            issue.subjects().forEach(subject -> found.put(issue.kind() + " " + subject, issue));
            issue.queues().forEach(this::watch);
        }
        if (!found.keySet().equals(nodeProblems)) { // a shortage, for example, also affects queues that do not change
            nodeProblems = Set.copyOf(found.keySet());
            bytes.keySet().forEach(this::watch);
        }
        addRepairedDamage(status, found);
        sightings.keySet().retainAll(found.keySet());
        found.entrySet().removeIf(problem -> isUnconfirmed(problem.getKey(), problem.getValue()));
        update(NODE, found, HealthMonitor.followsCluster(status));
    }

    /** Damage that no check has seen is repaired only if the node still serves a check later: it may be about to stop on it. */
    private void addRepairedDamage(NodeStatus status, Map<String, HealthIssue> found) {
        double findings = status.figures().getOrDefault(RepairFigures.FINDINGS, 0.0);
        if (found.containsKey(NodeHealth.DAMAGED_FILES)) {
            announcedFindings = findings;
        } else if (findings > announcedFindings && findings == lastFindings && status.ready()) {
            announcedFindings = findings;
            found.put(NodeHealth.DAMAGED_FILES, NodeHealth.repairedDamage(status));
        }
        lastFindings = findings;
    }

    private boolean isUnconfirmed(String id, HealthIssue issue) {
        return TRANSIENT_KINDS.contains(issue.kind())
                && !active.getOrDefault(NODE, Map.of()).containsKey(id)
                && sightings.merge(id, 1, Integer::sum) < CONFIRM_CHECKS;
    }

    private void checkQueues(NodeStatus status) {
        List<QueueStats> queues = new ArrayList<>();
        for (String name : List.copyOf(watched.keySet())) {
            QueueStats queue = node.queueStats(name);
            if (queue == null) {
                update(name, Map.of(), true);
            } else {
                queues.add(queue);
            }
        }
        QueueReport report = health.ofQueues(status, queues, any -> true);
        for (QueueStats queue : queues) {
            Map<String, HealthIssue> found = new LinkedHashMap<>();
            for (HealthIssue issue : report.issuesOf(queue)) {
                List<String> names = Stream.concat(Stream.of(queue.name()), issue.queues().stream())
                        .distinct()
                        .toList();
                found.putIfAbsent(issue.kind() + " " + String.join(" ", names), issue);
            }
            update(queue.name(), found, true);
            noteDependencies(queue, report);
            if (dependsOnTime(queue) || queue.leasesRefused() || node.refusesSends(queue.name())) {
                watch(queue.name());
            }
        }
        watched.values().removeIf(last -> last <= check);
    }

    private boolean dependsOnTime(QueueStats queue) {
        return health.diagnostics.isPending(queue)
                || (queue.depth() > 0 && !QueueHealth.hasOldBacklog(queue))
                || (health.diagnostics.awaitsConsumer(queue)
                        && !QueueHealth.isOverdue(queue, health.diagnostics.idleTime(queue)));
    }

    private void noteDependencies(QueueStats queue, QueueReport report) {
        List<String> others = new ArrayList<>();
        report.topics()
                .subscribers(queue)
                .forEach(each -> others.add(each.stats().queue()));
        String holder = queue.settings().deadLetterQueue();
        if (holder != null && queue.dead() + report.moved(queue) > 0) {
            others.add(holder);
        }
        if (others.isEmpty()) {
            dependencies.remove(queue.name());
        } else {
            dependencies.put(queue.name(), others);
        }
    }

    private void update(String owner, Map<String, HealthIssue> found, boolean hasLeader) {
        Map<String, Seen> known = active.computeIfAbsent(owner, unused -> new LinkedHashMap<>());
        if (hasLeader) {
            known.replaceAll((id, seen) -> new Seen(seen.issue(), seen.misses() + 1));
        }
        found.forEach((id, issue) -> {
            if (known.put(id, new Seen(issue, 0)) == null) {
                listener.accept(new Change(true, id, issue));
            }
        });
        for (var each = known.entrySet().iterator(); each.hasNext(); ) {
            var problem = each.next();
            if (problem.getValue().misses() >= CLEAR_CHECKS) {
                listener.accept(
                        new Change(false, problem.getKey(), problem.getValue().issue()));
                each.remove();
            }
        }
        if (known.isEmpty()) {
            active.remove(owner);
        } else if (known.size() > found.size() && !owner.equals(NODE)) {
            watch(owner);
        }
    }
}
