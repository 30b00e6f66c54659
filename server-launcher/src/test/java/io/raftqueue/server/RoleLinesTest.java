package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.simulation.Proxies;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoleLinesTest {
    private static final String REMOVED = "node01 was removed from cluster 3f2a: stop it";

    @AutoClose("shutdownNow")
    private final ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(1);

    @AutoClose
    private final LoggedLines log = new LoggedLines(RoleLogger.class);

    /** Statuses that the node reports once each, before {@link #currentStatus}. */
    private final Queue<NodeStatus> transientStatuses = new ConcurrentLinkedQueue<>();

    private volatile boolean joining;
    private volatile NodeStatus currentStatus = status(Role.LEARNER, null, null, 0, 1);

    private static NodeStatus status(Role role, String cluster, String leader, int voters, int learners) {
        return status(role, cluster, leader, members(1, voters, learners), false);
    }

    private static List<MemberStatus> members(int first, int voters, int learners) {
        return IntStream.rangeClosed(first, voters + learners)
                .mapToObj(i -> new MemberStatus(
                        "node0" + i, "localhost:1", "", Role.FOLLOWER, i <= voters, i == 1, true, 0, null))
                .toList();
    }

    private static NodeStatus status(
            Role role, String cluster, String leader, List<MemberStatus> members, boolean removed) {
        return new NodeStatus(
                "node01", cluster, role, leader, null, null, 3, 1, 1, 1, members, List.of(), Map.of(), Map.of(),
                Map.of(), null, false, removed);
    }

    private static NodeStatus withoutSelf(boolean removed) {
        return status(Role.LEARNER, "3f2a", "node02", members(2, 3, 0), removed);
    }

    /** Returns started role lines for a node whose status is {@link #currentStatus}. */
    private RoleLogger lines() {
        RaftNode node = Proxies.of(RaftNode.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "status" -> Objects.requireNonNullElse(transientStatuses.poll(), currentStatus);
            case "id" -> currentStatus.id();
            default -> null;
        });
        var lines = new RoleLogger(node, scheduler, () -> joining);
        lines.start();
        return lines;
    }

    private void awaitSettled() {
        await().until(() -> scheduler.getQueue().isEmpty() && scheduler.getActiveCount() == 0);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LEADER   | node01 | 1 | 0 | node01 is leader of cluster 3f2a (1 member)
            FOLLOWER | node02 | 3 | 0 | node01 is follower in cluster 3f2a (leader node02, 3 members)
            LEARNER  | node02 | 2 | 1 | node01 is learner in cluster 3f2a (leader node02, 2 members)
            """)
    void roleIsLoggedAndOnlyVotersCountAsMembers(Role role, String leader, int voters, int learners, String line) {
        assertThat(RoleLogger.describe(status(role, "3f2a", leader, voters, learners)))
                .isEqualTo(line);
    }

    @Test
    void nothingIsLoggedBeforeBootstrapOrDuringElection() {
        assertThat(RoleLogger.describe(status(Role.LEARNER, null, null, 0, 1))).isNull();
        assertThat(RoleLogger.describe(status(Role.FOLLOWER, "3f2a", null, 3, 0)))
                .isNull();
        assertThat(RoleLogger.describe(status(Role.CANDIDATE, "3f2a", "node02", 3, 0)))
                .isNull();
    }

    @Test
    void removalIsLogged() {
        assertThat(RoleLogger.describe(withoutSelf(true))).isEqualTo(REMOVED);
        currentStatus = withoutSelf(true);
        lines();
        await().untilAsserted(() -> assertThat(log.messages()).containsExactly(REMOVED));
        awaitSettled();
        assertThat(log.messages()).hasSize(1);
    }

    /** A joining node replays configurations from before it joined. */
    @Test
    void joiningNodeIsNotReportedAsRemoved() {
        assertThat(RoleLogger.describe(withoutSelf(false))).isNull();
        currentStatus = withoutSelf(false);
        RoleLogger lines = lines();
        awaitFirstCheck();
        currentStatus = status(Role.LEARNER, "3f2a", "node02", 2, 1);
        lines.membersChanged(currentStatus.members());
        await().untilAsserted(() -> assertThat(log.messages())
                .containsExactly("node01 is learner in cluster 3f2a (leader node02, 2 members)"));
    }

    /** It knows no members until its first snapshot has arrived. */
    @Test
    @Tag("slow")
    void nodeThatReceivesItsFirstSnapshotIsNotReportedAsLeaderless() {
        currentStatus = status(Role.LEARNER, "3f2a", null, List.of(), false);

        lines();

        await().until(() -> scheduler.getCompletedTaskCount() >= 2);
        assertThat(log.messages()).isEmpty();
    }

    /** The node was removed and added again, and replays both changes in turn. */
    @Test
    void transientRemovalIsNotLogged() {
        transientStatuses.add(withoutSelf(true));
        currentStatus = status(Role.LEARNER, "3f2a", "node02", 2, 1);
        RoleLogger lines = lines();
        awaitFirstCheck();

        lines.membersChanged(currentStatus.members());

        await().until(() -> !log.messages().isEmpty());
        awaitSettled();
        assertThat(log.messages()).containsExactly("node01 is learner in cluster 3f2a (leader node02, 2 members)");
    }

    /** An operator who reads "stop it" would stop a node that is about to rejoin. */
    @Test
    @Tag("gate")
    void rejoiningNodeIsNotReportedAsRemoved() {
        joining = true;
        currentStatus = withoutSelf(true);
        lines();
        await().until(() -> scheduler.getCompletedTaskCount() >= 3);
        assertThat(log.messages()).isEmpty();
        joining = false;
        await().untilAsserted(() -> assertThat(log.messages()).containsExactly(REMOVED));
    }

    /** Waits until the first check has run. */
    private void awaitFirstCheck() {
        await().until(() -> scheduler.getCompletedTaskCount() >= 1);
    }

    @Test
    void recoveredDiskIsNoWarning() {
        RoleLogger lines = lines();
        try (var notices = new LoggedLines(ClusterEventLog.NOTICES)) {
            lines.diskTrouble("disk nearly full: 31 MiB free");
            lines.diskTrouble("the disk has enough space again: 33 MiB free");
            assertThat(log.messages()).containsExactly("node01: disk nearly full: 31 MiB free");
            assertThat(notices.drain()).containsExactly("INFO node01: the disk has enough space again: 33 MiB free");
        }
    }
}
