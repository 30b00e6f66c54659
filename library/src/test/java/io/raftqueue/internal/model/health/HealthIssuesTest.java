package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RateLimit;
import io.raftqueue.Role;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.SampleStatus;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The descriptions of node and queue health issues. */
class HealthIssuesTest {
    private static List<String> ofNodes(String leader, boolean otherReachable, String sendsRefused) {
        return NodeHealth.of(SampleStatus.of(Role.FOLLOWER, leader, List.of(), false, otherReachable, sendsRefused), 0)
                .stream()
                .map(HealthIssue::description)
                .toList();
    }

    private static QueueStats queue(
            String name, long ready, long dead, long ageMillis, UnaryOperator<QueueSettings> settings) {
        return queue(name, ready, 0, 0, dead, ageMillis, settings.apply(QueueSettings.DEFAULTS));
    }

    static QueueStats queue(
            String name, long ready, long leased, long blocked, long dead, long ageMillis, QueueSettings settings) {
        return new QueueStats(
                name,
                ready,
                leased,
                0,
                blocked,
                dead,
                ready,
                0,
                ageMillis,
                ready + dead,
                0,
                0,
                0,
                dead,
                0,
                0,
                0,
                0,
                settings);
    }

    static List<HealthIssue> issues(Duration idleTime, Diagnosis diagnosis, QueueStats... queues) {
        return QueueHealth.of(
                List.of(queues),
                queue -> idleTime,
                queue -> diagnosis,
                queue -> false,
                queue -> QueueUsage.NONE,
                TopicHealth.NONE);
    }

    private static List<String> ofQueues(Duration idleTime, QueueStats... queues) {
        return issues(idleTime, Diagnosis.HEALTHY, queues).stream()
                .map(HealthIssue::description)
                .toList();
    }

    @Test
    void refusedLeasesAreReportedBeforeTheirDeadLetters() {
        var stopped = new QueueStats(
                "orders", 5, 0, 0, 0, 9, 5, 0, 0, 14, 0, 0, 0, 9, 0, 0, 0, 0, QueueSettings.DEFAULTS, 9, true);

        assertThat(ofQueues(Duration.ZERO, stopped).get(0))
                .startsWith("Leases are refused on")
                .contains("orders", "its share of the heap");
    }

    @Test
    void aTopicWithOldMessagesNeedsAMoveAndNoConsumers() {
        try (RaftNode node = RaftNode.temporary()) {
            node.queue("orders", PayloadCodec.string()).addSubscription(Subscription.of("billing"));
            List<QueueStats> queues = List.of(queue("orders", 5, 0, 120_000, defaults -> defaults.maxMessages(5)));

            assertThat(QueueHealth.of(
                            queues,
                            queue -> Duration.ofHours(1),
                            queue -> Diagnosis.HEALTHY,
                            queue -> false,
                            queue -> QueueUsage.NONE,
                            TopicHealth.of(InternalNode.of(node), queues)))
                    .singleElement()
                    .satisfies(issue -> assertThat(issue.remedy()).contains("queue move orders orders"));
        }
    }

    @Test
    void refusedSendsNameOnlyTheirQueue() {
        List<QueueStats> queues = List.of(
                queue("healthy", 9, 0, 0, defaults -> defaults), queue("reminders", 5, 0, 0, defaults -> defaults));

        assertThat(QueueHealth.of(
                        queues,
                        queue -> Duration.ZERO,
                        queue -> Diagnosis.HEALTHY,
                        queue -> queue.depth() == 5,
                        queue -> new QueueUsage(5, 0, 0, 900, 0, 0, 100, 0, 0, 0, 0, 0),
                        TopicHealth.NONE))
                .singleElement()
                .satisfies(issue -> {
                    assertThat(issue.critical()).isTrue();
                    assertThat(issue.queues()).containsExactly("reminders");
                    assertThat(issue.remedy()).contains("add consumers", "more heap");
                });
    }

    @Test
    void unreachableMemberIsReported() {
        assertThat(ofNodes("node01", false, "")).contains("node02 is unreachable: one more failure stops the queue");
        assertThat(ofNodes("node01", true, "")).noneMatch(description -> description.contains("node02"));
    }

    @Test
    void missingLeaderIsReported() {
        assertThat(ofNodes(null, false, ""))
                .contains("There is no leader: sends and receives are blocked, and node02 is unreachable");
    }

    @Test
    void fullDisksAndExpiringCertificateAreReported() {
        assertThat(ofNodes("node01", true, "nearly full disks: node02"))
                .containsExactly(
                        "Sends are rejected, receives still work: nearly full disks: node02",
                        "The certificate of node01 expires soon");
        assertThat(ofNodes("node01", true, "")).contains("The disk of node01 is nearly full: 0 MiB free");
    }

    /** The log and the free space of the sample are 3 bytes together. */
    @Test
    void backlogThatTheDiskCouldNotHoldIsReported() {
        var status = SampleStatus.of(Role.FOLLOWER, "node01", List.of());

        assertThat(NodeHealth.of(status, 3)).extracting(HealthIssue::kind).doesNotContain("backlog-exceeds-disk");
        assertThat(NodeHealth.of(status, 4)).extracting(HealthIssue::kind).contains("backlog-exceeds-disk");
    }

    @Test
    void removedNodeReportsOnlyRemoval() {
        assertThat(NodeHealth.of(SampleStatus.of(Role.FOLLOWER, null, List.of("removed"), true), 0))
                .extracting(HealthIssue::kind)
                .containsExactly("removed");
    }

    @Test
    void fullPausedAndUnconsumedQueuesAreReported() {
        assertThat(ofQueues(Duration.ZERO, queue("full", 5, 0, 0, defaults -> defaults.maxMessages(5))))
                .containsExactly("full is full: sends are rejected");
        assertThat(ofQueues(Duration.ofMinutes(2), queue("mails", 1, 0, 0, defaults -> defaults.paused(true))))
                .containsExactly("mails is paused: 1 message waiting");
        assertThat(ofQueues(Duration.ofMinutes(2), queue("mails", 1_200, 0, 90_000, defaults -> defaults)))
                .containsExactly("No consumers on mails: 1,200 messages waiting");
        assertThat(ofQueues(Duration.ofSeconds(2), queue("mails", 1_200, 0, 90_000, defaults -> defaults)))
                .isEmpty();
    }

    @Test
    void queuesWithSameProblemShareOneIssue() {
        QueueStats[] many = IntStream.range(1, 1_001)
                .mapToObj(i -> queue("q" + i, 0, i, 0, defaults -> defaults))
                .toArray(QueueStats[]::new);
        assertThat(ofQueues(Duration.ZERO, many))
                .containsExactly("500,500 dead letters in q1000, q999, q998 and 997 more");
    }

    @Test
    void aRateLimitExplainsABacklogUntilItsConsumersAreOverdue() {
        QueueStats limited = queue("mails", 7, 0, 9_000_000, settings -> settings.rateLimit(RateLimit.parse("1/h")));
        var heldBack = new Diagnosis(null, null, "rateLimit=1/h", null, TenantLimits.NONE, null);

        assertThat(issues(Duration.ofMinutes(59), heldBack, limited))
                .extracting(HealthIssue::description)
                .containsExactly("mails is held back by rateLimit=1/h: 7 messages waiting");
        assertThat(issues(Duration.ofMinutes(62), heldBack, limited))
                .extracting(HealthIssue::kind)
                .containsExactly("nobody-takes");
    }

    /** The health issues that voter a reports of a cluster with the voters a, b and c, and the standby d. */
    private static List<String> withStandby(String leader, String unreachable) {
        List<MemberStatus> members = Stream.of("a", "b", "c", "d")
                .map(id -> new MemberStatus(
                        id,
                        id + ":3001",
                        "",
                        id.equals("d") ? Role.LEARNER : Role.FOLLOWER,
                        !id.equals("d"),
                        id.equals("a"),
                        !unreachable.contains(id),
                        -1,
                        null))
                .toList();
        var status = new NodeStatus(
                "a",
                "3f2a",
                Role.FOLLOWER,
                leader,
                null,
                null,
                1,
                1,
                1,
                1,
                members,
                unreachable.contains("bc") ? List.of("no leader") : List.of(),
                Map.of("standbys", "d"),
                Map.of("standbys", unreachable.contains("d") ? 0.0 : 1.0),
                Map.of(),
                null,
                false,
                false);
        return NodeHealth.of(status, 0).stream()
                .map(issue -> (issue.critical() ? "critical: " : "") + issue.description() + ". " + issue.remedy())
                .toList();
    }

    @Test
    void aHealthyStandbyIsNoIssueAndAnAbsentOneIsNotCritical() {
        assertThat(withStandby("b", "")).isEmpty();
        assertThat(withStandby("b", "d")).singleElement().asString().startsWith("d is unreachable, but has no vote");
    }

    @Test
    void aStandbyIsNoRedundancyUntilItVotes() {
        String limit = "A listed voter is replaced only if listed members keep the majority of the votes.";
        assertThat(withStandby("b", "c"))
                .singleElement()
                .asString()
                .startsWith("critical: c is unreachable: one more failure stops the queue")
                .endsWith("A standby replaces an unlisted voter after 3 s, and a listed one after a minute. " + limit);
        assertThat(withStandby("b", "cd").get(0))
                .endsWith("No standby can take over: start another instance. " + limit);
    }

    @Test
    void withoutAMajorityOnlyTheMissingVotersAreNamed() {
        assertThat(withStandby(null, "bcd"))
                .singleElement()
                .asString()
                .contains("and b, c are unreachable. Start them again: 2 of the 3 voters must be up")
                .containsSubsequence(
                        "If a majority of the directories is lost, keep the remaining volumes",
                        "Deployment",
                        "stop all nodes, run \"queue recover DIR\"");
    }
}
