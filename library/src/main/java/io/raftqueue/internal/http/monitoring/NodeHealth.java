package io.raftqueue.internal.http.monitoring;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** What is wrong with the nodes of a cluster, in words, as far as one of them knows. */
final class NodeHealth {
    private static final int LONG_MILLIS = 3_000;
    private static final int SLOW_MILLIS = 500;
    private static final int MANY_ENTRIES = 10_000;
    private static final int CERTIFICATE_DAYS = 30;

    private final NodeStatus status;
    private final List<HealthIssue> found = new ArrayList<>();

    private NodeHealth(NodeStatus status) {
        this.status = status;
    }

    /** The gravest first. */
    static List<HealthIssue> of(NodeStatus status) {
        var issues = new NodeHealth(status);
        if (status.failed()) {
            issues.add(
                    "failed",
                    true,
                    status.id() + " has failed: " + status.lastError(),
                    "Use another node. Keep the directory of this one, and start it with an empty one.");
        } else if (status.removed()) {
            issues.add(
                    "removed",
                    true,
                    status.id() + " was removed from its cluster",
                    "Use another node, and stop this one.");
        } else {
            issues.members();
            issues.disk();
            issues.certificate();
        }
        return issues.found;
    }

    private void add(String kind, boolean grave, String what, String cure) {
        found.add(HealthIssue.ofNode(kind, grave, what, cure));
    }

    private void members() {
        List<MemberStatus> voters =
                status.members().stream().filter(MemberStatus::voter).toList();
        String away = status.members().stream()
                .filter(member -> !member.reachable() && !member.self())
                .map(MemberStatus::id)
                .collect(Collectors.joining(", "));
        long up = voters.stream()
                .filter(member -> member.reachable() || member.self())
                .count();
        int majority = voters.size() / 2 + 1;
        boolean several = away.contains(",");
        String notReached = away + (several ? " are" : " is") + " not reached";
        if (status.leaderId() == null) {
            add(
                    "no-leader",
                    true,
                    "There is no leader: sends and receives wait" + (away.isEmpty() ? "" : ", and " + notReached),
                    up < majority
                            ? "Start " + (several ? "them" : "it") + " again: " + majority + " of the " + voters.size()
                                    + " nodes must be up. Nothing is lost."
                            : "An election takes about a second. If this stays, look at the network between the nodes,"
                                    + " and at their disks.");
        } else if (!status.ready()) {
            add(
                    "not-ready",
                    true,
                    status.id() + " does not serve: " + String.join("; ", status.notReady()),
                    "Use another node meanwhile.");
        }
        if (status.leaderId() != null && !away.isEmpty()) {
            add(
                    "member-away",
                    up <= majority,
                    notReached + ": " + (up <= majority ? "one more failure stops the queue" : "a majority is left"),
                    "Start " + (several ? "them" : "it")
                            + " again with the same command line, or look at the network. Remove a node that will not come"
                            + " back.");
        }
        for (MemberStatus member : status.members()) {
            if (member.reachable() && member.lag() > MANY_ENTRIES) {
                add(
                        "member-lags",
                        false,
                        member.id() + " lacks " + String.format(Locale.ROOT, "%,d", member.lag())
                                + " entries of the log",
                        "It catches up by itself. If the number grows, its disk or its network is too slow.");
            }
        }
    }

    private void disk() {
        double free = figure(NodeFigure.DISK_FREE_BYTES);
        double limit = figure(NodeFigure.DISK_WATERMARK_BYTES);
        if (!status.sendsRefused().isEmpty()) {
            add(
                    "sends-refused",
                    true,
                    "Sends are refused, receives go on: " + status.sendsRefused(),
                    "Make room on these disks. Messages that are received make room, too.");
        } else if (free < 2 * limit) {
            add(
                    "disk-nearly-full",
                    false,
                    "The disk of " + status.id() + " is nearly full: " + mebibytes(free) + " are free",
                    "Make room: below " + mebibytes(limit) + ", sends may be refused.");
        }
        if (figure(NodeFigure.FSYNC_RUNNING_MILLIS) > LONG_MILLIS
                || figure(NodeFigure.STATUS_AGE_MILLIS) > LONG_MILLIS) {
            add(
                    "disk-hangs",
                    true,
                    "The disk of " + status.id() + " does not answer",
                    "Use another node, and look at this machine's disk.");
        } else if (figure(NodeFigure.FSYNC_P99_MILLIS) > SLOW_MILLIS) {
            add(
                    "disk-slow",
                    false,
                    "The disk of " + status.id() + " is slow: one fsync in a hundred takes over half a second",
                    "Look what else writes to it.");
        }
    }

    private void certificate() {
        double days = figure(NodeFigure.CERTIFICATE_DAYS_LEFT);
        if (days < CERTIFICATE_DAYS) {
            add(
                    "certificate",
                    days < 0,
                    "The certificate of " + status.id()
                            + (days < 0
                                    ? " has expired"
                                    : days < 2 ? " expires soon" : " expires in " + (long) days + " days"),
                    "Put a new one in its place: it is read at once.");
        }
    }

    /** NaN, which is neither more nor less than any number, if the node does not know it. */
    private double figure(NodeFigure figure) {
        return status.figures().getOrDefault(figure.key(), Double.NaN);
    }

    private static String mebibytes(double bytes) {
        return String.format(Locale.ROOT, "%,d MiB", (long) (bytes / (1 << 20)));
    }
}
