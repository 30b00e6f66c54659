package io.raftqueue.internal.model.health;

import io.raftqueue.internal.base.text.Shortage;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A problem that needs an operator's attention.
 *
 * @param kind a machine-readable identifier, such as {@code dead-letters}
 * @param critical whether it causes requests to fail or wait
 * @param description the problem, in one sentence
 * @param remedy what to do about it
 * @param queues the first few affected queues; empty if the issue concerns nodes
 * @param messageId the message of the first queue that causes it, or 0
 * @param subjects what tells the node issues of one kind apart while their texts change, such as the affected members
 */
public record HealthIssue(
        String kind,
        boolean critical,
        String description,
        String remedy,
        List<String> queues,
        long messageId,
        List<String> subjects) {
    HealthIssue(String kind, boolean critical, String description, String remedy, List<String> queues, long messageId) {
        this(kind, critical, description, remedy, queues, messageId, List.of());
    }

    static HealthIssue ofNode(String kind, boolean critical, String description, String remedy, String... subjects) {
        return new HealthIssue(kind, critical, description, remedy, List.of(), 0, List.of(subjects));
    }

    static HealthIssue of(Shortage shortage) {
        return new HealthIssue(
                shortage.kind(), shortage.refusing(), shortage.description(), shortage.remedy(), shortage.queues(), 0);
    }

    /** Returns the issues of both lists: the critical ones first, and otherwise in their order. */
    public static List<HealthIssue> worstFirst(List<HealthIssue> ofNode, List<HealthIssue> ofQueues) {
        return Stream.concat(ofNode.stream(), ofQueues.stream())
                .sorted(Comparator.comparing(issue -> !issue.critical()))
                .toList();
    }
}
