package io.raftqueue.jmx;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.NodeLoad;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.internal.model.spi.VoterFigures;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements {@link NodeMXBean} on top of the public API. */
record NodeBean(InternalNode node, HealthMonitor health) implements NodeMXBean {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private NodeStatus status() {
        return node.status();
    }

    private static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }

    private double stat(NodeFigure stat) {
        return status().figures().getOrDefault(stat.key(), Double.NaN);
    }

    private long longStat(NodeFigure stat) {
        return status().figures().getOrDefault(stat.key(), -1.0).longValue();
    }

    @Override
    public String getId() {
        return node.id();
    }

    @Override
    public String getTransport() {
        return status().stats().getOrDefault("transport", NodeMXBean.super.getTransport());
    }

    @Override
    public String getEngine() {
        return status().stats().getOrDefault("engine", NodeMXBean.super.getEngine());
    }

    @Override
    public String getClusterId() {
        return orEmpty(status().clusterId());
    }

    @Override
    public String getRole() {
        return status().role().title();
    }

    @Override
    public String getLeader() {
        return orEmpty(status().leaderId());
    }

    @Override
    public long getTerm() {
        return status().term();
    }

    @Override
    public long getCommitIndex() {
        return status().commitIndex();
    }

    @Override
    public long getAppliedIndex() {
        return status().appliedIndex();
    }

    @Override
    public long getLastLogIndex() {
        return status().lastLogIndex();
    }

    @Override
    public String getSummary() {
        return status().summary();
    }

    @Override
    public List<MemberRow> getMembers() {
        NodeStatus status = status();
        return status.members().stream()
                .map(member -> MemberRow.of(member, VoterFigures.isStandby(status, member.id())))
                .toList();
    }

    @Override
    public Map<String, String> getStats() {
        return status().stats();
    }

    @Override
    public Map<String, Double> getFigures() {
        return new TreeMap<>(status().figures());
    }

    @Override
    public boolean isReady() {
        return status().ready();
    }

    @Override
    public String getNotReadyReason() {
        return String.join("; ", status().notReady());
    }

    @Override
    public String getLastError() {
        return orEmpty(status().lastError());
    }

    @Override
    public boolean isFailed() {
        return status().failed();
    }

    @Override
    public String getActiveProblems() {
        return ProblemText.of(health.all());
    }

    @Override
    public List<String> getActiveProblemsWrapped() {
        return ProblemText.lines(health.all());
    }

    @Override
    public int getProblemCount() {
        return health.count().all();
    }

    @Override
    public int getCriticalProblemCount() {
        return health.count().critical();
    }

    @Override
    public String getAlerts() {
        List<Shortage> shortages = node.load().shortages();
        String details =
                shortages.stream().map(shortage -> shortage.description() + ".").collect(Collectors.joining(" "));
        if (shortages.size() < 2) {
            return details;
        }
        // JConsole cuts the text at the width of its cell, so all alerts are named first.
        return shortages.stream()
                        .map(Shortage::label)
                        .collect(Collectors.joining(", ", shortages.size() + " alerts: ", ". "))
                + details;
    }

    @Override
    public long getStateHeapBytes() {
        return longStat(NodeFigure.STATE_HEAP_BYTES);
    }

    @Override
    public long getStateHeapLimitBytes() {
        return longStat(NodeFigure.STATE_HEAP_LIMIT_BYTES);
    }

    @Override
    public long getHttpConnections() {
        return longStat(NodeFigure.HTTP_CONNECTIONS);
    }

    @Override
    public long getHttpWaits() {
        return longStat(NodeFigure.HTTP_WAITS);
    }

    @Override
    public int getQueueCount() {
        return node.queueCount();
    }

    @Override
    public List<String> getQueues() {
        var table = new TextTable(
                "QUEUE", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", "HEAP", "DISK", "WAITING", "STATE");
        List<String> culprits = node.load().shortages().stream()
                .flatMap(shortage -> shortage.queues().stream())
                .toList();
        List<QueueStats> queues = new ArrayList<>(node.queues());
        queues.sort(Comparator.comparing(queue -> !culprits.contains(queue.name())));
        for (QueueStats queue : queues) {
            NodeLoad.OfQueue load = node.load().of(queue.name());
            table.add(
                    queue.name(),
                    queue.depth(),
                    queue.leased(),
                    queue.delayed(),
                    queue.dead() + node.countMoved(queue),
                    queue.depth() == 0 ? "-" : age(Duration.ofMillis(queue.oldestAgeMillis())),
                    ByteText.orDash(load.heapBytes()),
                    ByteText.orDash(load.diskBytes()),
                    Math.max(0, load.waitingConsumers()),
                    state(queue));
        }
        return table.lines();
    }

    static String age(Duration age) {
        if (age.toDays() > 1) {
            return age.toDays() + "d";
        } else if (age.toHours() > 1) {
            return age.toHours() + "h";
        }
        return age.toMinutes() > 1 ? age.toMinutes() + "m" : age.toSeconds() + "s";
    }

    private String state(QueueStats queue) {
        var state = new StringJoiner(", ");
        if (node.isTopic(queue.name())) {
            state.add("topic");
        }
        if (node.refusesSends(queue.name()) || node.load().of(queue.name()).diskRefused()) {
            state.add("sends refused");
        }
        if (queue.settings().paused()) {
            state.add("paused");
        }
        if (!node.runningRedrives(queue.name()).isEmpty()) {
            state.add("redriving");
        }
        return state.toString();
    }

    @Override
    public double getCommitP50Millis() {
        return stat(NodeFigure.COMMIT_P50_MILLIS);
    }

    @Override
    public double getCommitP99Millis() {
        return stat(NodeFigure.COMMIT_P99_MILLIS);
    }

    @Override
    public double getFsyncP50Millis() {
        return stat(NodeFigure.FSYNC_P50_MILLIS);
    }

    @Override
    public double getFsyncP99Millis() {
        return stat(NodeFigure.FSYNC_P99_MILLIS);
    }

    @Override
    public long getFsyncRunningMillis() {
        return longStat(NodeFigure.FSYNC_RUNNING_MILLIS);
    }

    @Override
    public long getStatusAgeMillis() {
        return longStat(NodeFigure.STATUS_AGE_MILLIS);
    }

    @Override
    public long getVoters() {
        return longStat(NodeFigure.VOTERS);
    }

    @Override
    public long getVotersReachable() {
        return longStat(NodeFigure.VOTERS_REACHABLE);
    }

    @Override
    public String getVoterIds() {
        return idsOf(VoterStatus.Duty.VOTER);
    }

    @Override
    public String getStandbyIds() {
        return idsOf(VoterStatus.Duty.STANDBY);
    }

    private String idsOf(VoterStatus.Duty duty) {
        return node.voterStatus().members().stream()
                .filter(member -> member.duty() == duty)
                .map(VoterStatus.Member::id)
                .sorted()
                .collect(Collectors.joining(", "));
    }

    @Override
    public int getToleratedFailures() {
        return node.voterStatus().toleratedFailures();
    }

    @Override
    public List<String> getMembershipChanges() {
        List<String> lines = new ArrayList<>();
        for (VoterStatus.Change change : node.voterStatus().changes()) {
            lines.add(0, change.time().truncatedTo(ChronoUnit.SECONDS) + " " + change.description());
        }
        return lines;
    }

    @Override
    public long getTransfers() {
        return longStat(NodeFigure.TRANSFERS);
    }

    @Override
    public long getTransferBytes() {
        return longStat(NodeFigure.TRANSFER_BYTES);
    }

    @Override
    public long getLogBytes() {
        return longStat(NodeFigure.LOG_BYTES);
    }

    @Override
    public long getLogEntries() {
        return longStat(NodeFigure.LOG_ENTRIES);
    }

    @Override
    public long getSnapshotIndex() {
        return longStat(NodeFigure.SNAPSHOT_INDEX);
    }

    @Override
    public long getDamagedFiles() {
        return status().figures()
                .getOrDefault(RepairFigures.DAMAGED_FILES, -1.0)
                .longValue();
    }

    @Override
    public long getMissingBodies() {
        return status().figures()
                .getOrDefault(RepairFigures.MISSING_BODIES, -1.0)
                .longValue();
    }

    @Override
    public String getLastVerified() {
        Double seconds = status().figures().get(RepairFigures.VERIFIED_SECONDS);
        return seconds == null ? "" : Instant.ofEpochSecond(seconds.longValue()).toString();
    }

    @Override
    public long getDiskFreeBytes() {
        return longStat(NodeFigure.DISK_FREE_BYTES);
    }

    @Override
    public long getDiskWatermarkBytes() {
        return longStat(NodeFigure.DISK_WATERMARK_BYTES);
    }

    @Override
    public String getSendsRefused() {
        return status().sendsRefused();
    }

    @Override
    public long getPendingRequests() {
        return longStat(NodeFigure.PENDING_REQUESTS);
    }

    @Override
    public long getCertificateDaysLeft() {
        return longStat(NodeFigure.CERTIFICATE_DAYS_LEFT);
    }

    @Override
    public long getPlainConnections() {
        return longStat(NodeFigure.PLAIN_CONNECTIONS);
    }

    @Override
    public String join(String id, String address) {
        JoinOutcome outcome = PlainErrors.join(() -> node.join(id, address, TIMEOUT));
        return outcome == JoinOutcome.VOTER
                ? id + " is a voter"
                : node.voterStatus().target() > 0
                        ? id + " is a member, and stands by until the cluster needs its vote"
                        : id + " is still catching up; it becomes a voter by itself";
    }

    @Override
    public String remove(String id) {
        PlainErrors.join(() -> node.remove(id, false, TIMEOUT));
        return id + " is no member any more";
    }

    @Override
    public String lead(String id) {
        PlainErrors.join(() -> node.lead(id, TIMEOUT));
        return id + " leads";
    }

    @Override
    public String send(String queue, String payload) {
        if (queue.equals(DescribedBean.PREFILLED_TEXT) && node.queueStats(queue) == null) {
            throw new IllegalArgumentException("nothing was sent: the queue is still the console's placeholder");
        }
        return new QueueBean(node, health, queue).send(payload);
    }

    @Override
    public String deleteQueue(String name) {
        if (!PlainErrors.join(() -> node.deleteQueue(name))) {
            throw new IllegalArgumentException("there is no queue " + name);
        }
        return "queue " + name + " is deleted, on all members";
    }

    @Override
    public String snapshot() {
        PlainErrors.join(node::snapshot);
        return "a snapshot up to entry " + getSnapshotIndex() + " is on disk";
    }
}
