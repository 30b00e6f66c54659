package io.raftqueue.internal.http.monitoring;

import java.util.List;

/**
 * Something that people should know first.
 *
 * @param kind a word for programs, such as {@code dead-letters}
 * @param grave whether requests fail or wait because of it
 * @param what is wrong, in one sentence
 * @param cure what to do
 * @param queues the first ones of those that are concerned; empty if it is about nodes
 */
record HealthIssue(String kind, boolean grave, String what, String cure, List<String> queues) {
    static HealthIssue ofNode(String kind, boolean grave, String what, String cure) {
        return new HealthIssue(kind, grave, what, cure, List.of());
    }
}
