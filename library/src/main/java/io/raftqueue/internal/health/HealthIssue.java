package io.raftqueue.internal.health;

import io.raftqueue.internal.text.Shortage;
import java.util.List;

/**
 * A problem that needs an operator's attention.
 *
 * @param kind a machine-readable identifier, such as {@code dead-letters}
 * @param critical whether it causes requests to fail or wait
 * @param description the problem, in one sentence
 * @param remedy what to do about it
 * @param queues the first few affected queues; empty if the issue concerns nodes
 * @param messageId the message of the first queue that causes it, or 0
 */
public record HealthIssue(
        String kind, boolean critical, String description, String remedy, List<String> queues, long messageId) {
    public static HealthIssue ofNode(String kind, boolean critical, String description, String remedy) {
        return new HealthIssue(kind, critical, description, remedy, List.of(), 0);
    }

    public static HealthIssue of(Shortage shortage) {
        return new HealthIssue(
                shortage.kind(), shortage.refusing(), shortage.description(), shortage.remedy(), shortage.queues(), 0);
    }
}
