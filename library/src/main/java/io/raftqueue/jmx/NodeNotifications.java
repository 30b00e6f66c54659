package io.raftqueue.jmx;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Role;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Publishes a node's events as JMX notifications. Each message is self-contained, so any console can display it. */
final class NodeNotifications implements NodeListener {
    private final String node;
    private final Supplier<VoterStatus> voters;
    private final Consumer<String> queueFullAction;
    final NotificationSender sender;

    /** Confined to the event thread. */
    private String lastMembers = "";

    /** The log index of the last automatic change that was emitted. Confined to the event thread. */
    private long lastChange;

    NodeNotifications(String node, Supplier<VoterStatus> voters, Consumer<String> queueFullAction) {
        this.node = node;
        this.voters = voters;
        this.queueFullAction = queueFullAction;
        this.sender = new NotificationSender(
                node,
                NotificationSender.info("role", "This node's role changed"),
                NotificationSender.info("leader", "The leader changed, or is no longer known"),
                NotificationSender.info("members", "The membership changed"),
                NotificationSender.info("queue.full", "A send was rejected because a queue is at its limit"),
                NotificationSender.info("disk", "The disk is nearly full, or has free space again"),
                NotificationSender.info(
                        "problem.began", "A problem of ActiveProblems began; the user data identifies it"),
                NotificationSender.info("problem.ended", "The problem with this user data ended"),
                NotificationSender.info("failed", "This node failed permanently"));
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        sender.emit("role", node + " was " + from.title() + " and is " + to.title() + " in term " + term);
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        sender.emit(
                "leader",
                leaderId == null
                        ? node + " knows of no leader in term " + term
                        : leaderId + " is leader in term " + term);
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        String now = members.stream()
                .map(member -> member.id() + "=" + member.raftAddress() + (member.voter() ? "" : " (learner)"))
                .collect(Collectors.joining(", ", "members are ", ""));
        if (!now.equals(
                lastMembers)) { // a change raises one event when it is appended and another when it is committed
            lastMembers = now;
            sender.emit("members", now);
        }
        for (VoterStatus.Change change : voters.get().changes()) {
            if (change.index() > lastChange) {
                lastChange = change.index();
                sender.emit("members", change.description());
            }
        }
    }

    @Override
    public void queueFull(String queue) {
        queueFullAction.accept(queue);
    }

    @Override
    public void diskTrouble(String description) {
        sender.emit("disk", description);
    }

    @Override
    public void failed(Throwable cause) {
        sender.emit("failed", node + " stopped for good: " + cause);
    }
}
