package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MemberTextsTest {
    private static JsonNode withoutMajority() throws IOException {
        return new ObjectMapper().readTree("""
                {"members": [
                   {"id": "c", "role": "Unreachable", "voter": true, "reachable": false},
                   {"id": "a", "role": "Follower", "voter": true, "reachable": true},
                   {"id": "b", "role": "Unreachable", "voter": true, "reachable": false},
                   {"id": "d", "role": "Learner", "standby": true, "reachable": true},
                   {"id": "e", "role": "Learner", "standby": false, "reachable": true},
                   {"id": "f", "role": "Unreachable", "standby": true, "reachable": false}],
                 "voters": {"target": 3, "toleratedFailures": -1,
                   "changes": [{"at": "2027-01-01T10:00:00.123Z", "description": "c was promoted, because x is closing"}]}}
                """);
    }

    @Test
    void onlyAReachableLearnerThatHasCaughtUpIsShownAsAStandby() throws IOException {
        assertThat(withoutMajority().path("members"))
                .extracting(MemberTexts::role)
                .endsWith("Standby", "Learner", "Unreachable");
    }

    @Test
    void theAwaitedVotersAndTheReasonsAreNamed() throws IOException {
        assertThat(MemberTexts.voterLines(withoutMajority()))
                .containsExactly(
                        "voters a, b, c (target 3): no majority, waiting for b, c",
                        "2027-01-01T10:00:00Z c was promoted, because x is closing");
        assertThat(MemberTexts.voterLines(((ObjectNode) withoutMajority()).without("voters")))
                .isEmpty();
    }
}
