package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The health issues that voter a reports of a cluster with the voters a, b and c, and the standby d. */
class StandbyHealthTest {
    private static List<String> issues(String leader, String unreachable) {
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
        assertThat(issues("b", "")).isEmpty();
        assertThat(issues("b", "d")).singleElement().asString().startsWith("d is unreachable, but has no vote");
    }

    @Test
    void aStandbyIsNoRedundancyUntilItVotes() {
        String limit = "A listed voter is replaced only if listed members keep the majority of the votes.";
        assertThat(issues("b", "c"))
                .singleElement()
                .asString()
                .startsWith("critical: c is unreachable: one more failure stops the queue")
                .endsWith("A standby replaces an unlisted voter after 3 s, and a listed one after a minute. " + limit);
        assertThat(issues("b", "cd").get(0)).endsWith("No standby can take over: start another instance. " + limit);
    }

    @Test
    void withoutAMajorityOnlyTheMissingVotersAreNamed() {
        assertThat(issues(null, "bcd"))
                .singleElement()
                .asString()
                .contains("and b, c are unreachable. Start them again: 2 of the 3 voters must be up")
                .contains("If a majority of the directories is lost, stop all nodes, run \"queue recover DIR\"");
    }
}
