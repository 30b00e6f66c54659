package io.raftqueue.jmx;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Role;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Publishes a node's events as JMX notifications. Each message is self-contained, so any console can display it. */
final class Events implements NodeListener {
    private final String node;
    private final Runnable whenQueuesChanged;
    private final Consumer<String> whenQueueFull;
    final Announcer announcer;

    /** Confined to the event thread. */
    private String toldMembers = "";

    Events(String node, Runnable whenQueuesChanged, Consumer<String> whenQueueFull) {
        this.node = node;
        this.whenQueuesChanged = whenQueuesChanged;
        this.whenQueueFull = whenQueueFull;
        this.announcer = new Announcer(
                node,
                Announcer.info("role", "This node's role changed"),
                Announcer.info("leader", "The leader changed, or is no longer known"),
                Announcer.info("members", "The membership changed"),
                Announcer.info("queue.full", "A send was rejected because a queue is at its limit"),
                Announcer.info("disk", "The disk is nearly full, or has free space again"),
                Announcer.info("failed", "This node failed permanently"));
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        announcer.tell("role", node + " was " + from.title() + " and is " + to.title() + " in term " + term);
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        announcer.tell(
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
                toldMembers)) { // a change raises one event when it is appended and another when it is committed
            toldMembers = now;
            announcer.tell("members", now);
        }
    }

    @Override
    public void queuesChanged() {
        whenQueuesChanged.run();
    }

    @Override
    public void queueFull(String queue) {
        announcer.tell("queue.full", "queue " + queue + " is full: sends are rejected");
        whenQueueFull.accept(queue);
    }

    @Override
    public void diskTrouble(String what) {
        announcer.tell("disk", what);
    }

    @Override
    public void failed(Throwable cause) {
        announcer.tell("failed", node + " failed permanently: " + cause);
    }
}
