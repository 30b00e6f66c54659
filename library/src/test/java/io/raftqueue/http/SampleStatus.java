package io.raftqueue.http;

import io.raftqueue.Histogram;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The status of node01 in a cluster of two, with fixed figures, for tests of how a status is presented. */
public final class SampleStatus {
    static final NodeStatus LEADER = of(Role.LEADER, "node01", List.of());

    private SampleStatus() {}

    public static NodeStatus of(Role role, String leader, List<String> notReady) {
        return of(role, leader, notReady, false);
    }

    public static NodeStatus of(Role role, String leader, List<String> notReady, boolean removed) {
        return of(role, leader, notReady, removed, true, "");
    }

    public static NodeStatus of(
            Role role,
            String leader,
            List<String> notReady,
            boolean removed,
            boolean otherReachable,
            String sendsRefused) {
        var self = new MemberStatus("node01", "localhost:3001", "localhost:3000", role, true, true, true, 0, null);
        var other = new MemberStatus(
                "node02", "localhost:3003", "", Role.FOLLOWER, true, false, otherReachable, 7, Duration.ofMillis(12));
        return new NodeStatus(
                "node01",
                "3f2a",
                role,
                leader,
                "localhost:3001",
                "localhost:3000",
                3,
                17,
                16,
                18,
                List.of(self, other),
                notReady,
                Map.of(
                        "state",
                        role.title(),
                        "applied_index",
                        "16",
                        "odd\"key",
                        "line\nbreak",
                        "sends_refused",
                        sendsRefused),
                Stream.of(NodeFigure.values()).collect(Collectors.toMap(NodeFigure::key, stat -> 1.5)),
                Map.of("fsync", new Histogram(new TreeMap<>(Map.of(0.001, 2L, 0.5, 5L)), 6, 2.25)),
                null,
                false,
                removed);
    }
}
