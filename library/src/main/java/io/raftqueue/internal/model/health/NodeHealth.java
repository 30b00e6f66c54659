package io.raftqueue.internal.model.health;

import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.text.RecoveryAdvice;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.internal.model.spi.VoterFigures;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Describes the health issues of a cluster's nodes, as seen by one of them. */
final class NodeHealth {
    static final String DAMAGED_FILES = "damaged-files";
    static final String DISK_HANGS = "disk-hangs";

    private static final int STALL_MILLIS = 3_000;
    private static final int SLOW_MILLIS = 500;
    private static final int MAX_LAG_ENTRIES = 10_000;

    private final NodeStatus status;
    private final List<HealthIssue> found = new ArrayList<>();

    private NodeHealth(NodeStatus status) {
        this.status = status;
    }

    /**
     * Returns the issues, most severe first.
     *
     * @param backlogBytes the sum of all queues' bytes
     */
    static List<HealthIssue> of(NodeStatus status, long backlogBytes) {
        var issues = new NodeHealth(status);
        if (status.failed()) {
            issues.add(
                    "failed",
                    true,
                    status.id() + " has failed: " + status.lastError(),
                    status.members().size() == 1
                            ? "Keep its data directory, which is the only copy. Fix the cause and restart the node, or restore a backup."
                            : "Use another node. Keep this node's data directory, and restart it with an empty one.");
        } else if (status.removed()) {
            issues.add(
                    "removed",
                    true,
                    status.id() + " was removed from its cluster",
                    "Use another node, and stop this one.");
        } else {
            issues.checkProgress();
            issues.checkDisk();
            issues.checkDamage();
            issues.checkBacklog(backlogBytes);
            issues.checkCertificate();
        }
        return issues.found;
    }

    private void add(String kind, boolean critical, String description, String remedy, String... subjects) {
        found.add(HealthIssue.ofNode(kind, critical, description, remedy, subjects));
    }

    /** An outdated status says nothing about the other members, nor why this one has stopped updating it. */
    private void checkProgress() {
        if (isStalled()) {
            add(
                    DISK_HANGS,
                    true,
                    status.id() + " has stalled: its disk hangs, or its process was paused or is overloaded",
                    "If this persists, use another node, and check this machine's disk, CPU load and garbage collection.");
        } else {
            checkMembers();
        }
    }

    private boolean isStalled() {
        return stat(NodeFigure.STATUS_AGE_MILLIS) > STALL_MILLIS;
    }

    private void checkMembers() {
        List<MemberStatus> voters =
                status.members().stream().filter(MemberStatus::voter).toList();
        boolean managed = VoterFigures.hasOption(status);
        String unreachable = unreachable(member -> member.voter() || !managed);
        long up = voters.stream()
                .filter(member -> member.reachable() || member.self())
                .count();
        int majority = voters.size() / 2 + 1;
        boolean several = unreachable.contains(",");
        String unreachableText = unreachable + (several ? " are" : " is") + " unreachable";
        List<String> withoutData =
                List.of(status.stats().getOrDefault("members_without_data", "").split(",", -1));
        List<String> emptied = voters.stream()
                .map(MemberStatus::id)
                .filter(withoutData::contains)
                .sorted()
                .toList();
        boolean leaderless = status.leaderId() == null;
        if (leaderless && voters.isEmpty()) {
            addNoCluster();
        } else if (leaderless && voters.size() - emptied.size() < majority) {
            add(
                    "majority-lost",
                    true,
                    String.join(", ", emptied) + (emptied.size() == 1 ? " has lost its" : " have lost their")
                            + " data: the cluster cannot elect a leader, and sends and receives are blocked",
                    "If the old directories still exist, restart the nodes with them. Otherwise "
                            + recovery("a surviving directory, such as that of " + status.id()));
        } else if (leaderless) {
            add(
                    "no-leader",
                    true,
                    "There is no leader: sends and receives are blocked"
                            + (unreachable.isEmpty() ? "" : ", and " + unreachableText),
                    up < majority
                            ? "Start " + (several ? "them" : "it") + " again: " + majority + " of the " + voters.size()
                                    + (managed ? " voters" : " nodes")
                                    + " must be up, each with its own data directory. If a majority of the "
                                    + "directories is lost, " + recovery("a surviving one")
                            : "An election takes about a second. If this persists, check the network "
                                    + "between the nodes, and their disks.",
                    up < majority ? "majority" : "election");
        } else if (!status.ready()) {
            add(
                    "not-ready",
                    true,
                    status.id() + " is not ready: " + String.join("; ", status.notReady()),
                    "Use another node in the meantime.");
        }
        if (!leaderless && !unreachable.isEmpty()) {
            add(
                    "member-away",
                    up <= majority,
                    unreachableText + ": "
                            + (up <= majority ? "one more failure stops the queue" : "a majority is still up"),
                    "Start " + (several ? "them" : "it") + " again with the same settings, or check the network. "
                            + (!managed ? "Remove a node that will not come back." : describeReplacement()),
                    unreachable.split(", ", -1));
        }
        String withoutVote = unreachable(member -> managed && !member.voter());
        if (!leaderless && !withoutVote.isEmpty()) {
            add(
                    "standby-away",
                    false,
                    withoutVote
                            + (withoutVote.contains(",") ? " are unreachable, but have" : " is unreachable, but has")
                            + " no vote",
                    "An unlisted instance is removed after a minute. Start a listed one again.",
                    withoutVote.split(", ", -1));
        }
        for (MemberStatus member : status.members()) {
            if (member.reachable() && member.lag() > MAX_LAG_ENTRIES) {
                add(
                        "member-lags",
                        false,
                        member.id() + " is " + String.format(Locale.ROOT, "%,d", member.lag()) + " log entries behind",
                        "It catches up automatically. If the lag grows, its disk or network is too slow.",
                        member.id());
            }
        }
    }

    private String describeReplacement() {
        return (status.figures().getOrDefault(VoterFigures.STANDBYS, 0.0) > 0
                        ? "A standby replaces an unlisted voter after 3 s, and a listed one after a minute."
                        : "No standby can take over: start another instance.")
                + " A listed voter is replaced only if listed members keep the majority of the votes.";
    }

    private String unreachable(Predicate<MemberStatus> selected) {
        return status.members().stream()
                .filter(member -> !member.reachable() && !member.self() && selected.test(member))
                .map(MemberStatus::id)
                .collect(Collectors.joining(", "));
    }

    /** A node with an empty directory knows no members. It may be new, or may have lost its disk. */
    private void addNoCluster() {
        if (status.notReadyCode() == ErrorCode.NO_LEADER) {
            add(
                    "no-leader",
                    true,
                    status.id() + " has no data, and its cluster has no leader: sends and receives are blocked",
                    "Start the other nodes with their own data directories. If a majority of the directories is lost, "
                            + recovery("a surviving one"));
        } else {
            add(
                    "no-leader",
                    true,
                    status.id() + " has no data and is not ready: " + String.join("; ", status.notReady()),
                    "Start the other nodes, or add this one to a cluster. If a majority of an existing cluster's "
                            + "directories is lost, " + recovery("a surviving one"));
        }
    }

    private static String recovery(String directory) {
        return RecoveryAdvice.STOP_ALL_NODES + ", run \"queue recover DIR\" on " + directory
                + ", start that node, and then start the others with empty directories."
                + " Writes that had not reached that directory are lost.";
    }

    private void checkDisk() {
        double free = stat(NodeFigure.DISK_FREE_BYTES);
        double limit = stat(NodeFigure.DISK_WATERMARK_BYTES);
        if (!status.sendsRefused().isEmpty()) {
            add(
                    "sends-refused",
                    true,
                    "Sends are rejected, receives still work: " + status.sendsRefused(),
                    "Free up space on these disks. Consuming messages also frees space.");
        } else if (free < 2 * limit) {
            add(
                    "disk-nearly-full",
                    false,
                    "The disk of " + status.id() + " is nearly full: " + mebibytes(free) + " free",
                    "Free up space: below " + mebibytes(limit) + ", sends may be rejected.");
        }
        if (stat(NodeFigure.FSYNC_RUNNING_MILLIS) > STALL_MILLIS && !isStalled()) {
            add(
                    DISK_HANGS,
                    true,
                    "The disk of " + status.id() + " is not responding",
                    "Use another node, and check this machine's disk.");
        } else if (stat(NodeFigure.FSYNC_P99_MILLIS) > SLOW_MILLIS) {
            add(
                    "disk-slow",
                    false,
                    "The disk of " + status.id() + " is slow: p99 fsync latency is over 500 ms",
                    "Check what else is writing to it.");
        }
    }

    private void checkDamage() {
        // A node that is not ready may have deleted its messages to make room for a snapshot.
        if (status.figures().getOrDefault(RepairFigures.DAMAGED_FILES, 0.0) == 0
                && (missingBodies(status) == 0 || !status.ready())) {
            return;
        }
        long bodies = missingBodies(status);
        boolean alone = status.members().size() == 1;
        String effect = alone ? "it stops when a call needs an unreadable one" : "receives from their queues may wait";
        add(
                DAMAGED_FILES,
                bodies > 0,
                status.id() + " has damaged files"
                        + (bodies == 0
                                ? ""
                                : String.format(Locale.ROOT, ", which hold %,d of its messages: %s", bodies, effect)),
                "Check its disk; its log names the files. "
                        + (alone
                                ? "No other member has a copy to repair from. If this persists, "
                                : "It repairs them from the other members: start those that are down, and keep disk space free. If no member has a copy, ")
                        + "restore a backup, or export the intact messages and purge the affected queues.");
    }

    /** Describes damage that was repaired between two checks. */
    static HealthIssue repairedDamage(NodeStatus status) {
        return HealthIssue.ofNode(
                DAMAGED_FILES,
                false,
                status.id() + " had damaged files, and has repaired them",
                "Check its disk; its log names the files.");
    }

    static long missingBodies(NodeStatus status) {
        return status.figures().getOrDefault(RepairFigures.MISSING_BODIES, 0.0).longValue();
    }

    /** The subscribers of a topic share their messages in the log, so the free space does not show what they need. */
    private void checkBacklog(long bytes) {
        double capacity = stat(NodeFigure.LOG_BYTES) + stat(NodeFigure.DISK_FREE_BYTES);
        if (bytes > capacity) {
            add(
                    "backlog-exceeds-disk",
                    false,
                    "The queues hold " + mebibytes((double) bytes) + ", more than the " + mebibytes(capacity)
                            + " that the disk of " + status.id() + " could hold",
                    "A backup, and a node that catches up from a snapshot, need a copy for each subscriber of a topic."
                            + " Consume or purge the largest queues, or enlarge the disks.");
        }
    }

    private void checkCertificate() {
        double days = stat(NodeFigure.CERTIFICATE_DAYS_LEFT);
        if (stat(NodeFigure.CERTIFICATE_EXPIRING) > 0) {
            add(
                    "certificate",
                    days < 0,
                    "The certificate of " + status.id()
                            + (days < 0
                                    ? " has expired"
                                    : days < 2 ? " expires soon" : " expires in " + (long) days + " days"),
                    "Replace the certificate file: it is reloaded automatically.");
        }
    }

    /** Returns the value, or NaN if the node does not report it, which makes every comparison false. */
    private double stat(NodeFigure stat) {
        return status.figures().getOrDefault(stat.key(), Double.NaN);
    }

    private static String mebibytes(double bytes) {
        return String.format(Locale.ROOT, "%,d MiB", (long) (bytes / (1 << 20)));
    }
}
