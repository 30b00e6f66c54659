package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The claims as the node at a:1 sees them. The first letter of another node's name gives its address. */
@Tag("deterministic")
class AddressClaimsTest {
    private static final UUID OWN = new UUID(1, 1);
    private static final UUID FOREIGN = new UUID(2, 2);

    private final AddressClaims<String> claims = new AddressClaims<>("a:1");

    private void answer(String... nodes) {
        for (String node : nodes) {
            claims.onAnnouncement(node, node.charAt(0) + ":1", true, node.endsWith("refused"));
        }
    }

    private void pings(int count, String... answering) {
        for (int i = 0; i < count; i++) {
            claims.onPing();
            answer(answering);
        }
    }

    @Test
    void knownNodeKeepsItsAddressWhileItAnswers() {
        answer("b-old", "b-new");
        pings(20, "b-new", "b-old");
        assertThat(claims.onPing()).isEqualTo("b:1");
        assertThat(claims.mayReceive("b-new", null)).isFalse();
        assertThat(claims.mayReceive("b-old", OWN)).isTrue();
    }

    @Test
    void successorTakesOverFromASilentNodeAndKeepsTheAddress() {
        answer("b-old", "b-new");
        pings(AddressClaims.PINGS_UNTIL_SILENT, "b-new");
        assertThat(claims.holder("b:1")).isEqualTo("b-new");
        answer("b-old");
        assertThat(claims.holder("b:1")).isEqualTo("b-new");
    }

    @Test
    void memberOfTheOwnClusterWinsOverAnEarlierClaimant() {
        assertThat(claims.maySend(OWN)).isTrue();
        answer("a-foreign", "b-foreign", "b-own");
        assertThat(claims.mayReceive("b-own", OWN)).isTrue();
        assertThat(claims.mayReceive("b-foreign", FOREIGN)).isFalse();
        assertThat(claims.mayReceive("a-foreign", FOREIGN)).isFalse();
        assertThat(claims.maySend(OWN)).isTrue();
    }

    /** Two clusters that start together must not form a mixed one. */
    @Test
    void emptyNodeStaysRefusedOnceItHasSeenItsRival() {
        answer("a-rival", "b");
        claims.remove("a-rival");
        assertThat(claims.maySend(null)).isFalse();
        assertThat(claims.refusedFor()).isEqualTo("a:1");
        assertThat(claims.mayReceive("b", OWN)).isFalse();
    }

    @Test
    void refusedNodeHoldsNoAddressAndBarsNoWipedMember() {
        pings(20, "a-refused", "b-refused", "b", "c-refused");
        assertThat(claims.holder("b:1")).isEqualTo("b");
        assertThat(claims.holder("c:1")).isNull();
        assertThat(claims.maySend(null)).isTrue();
    }

    @Test
    void emptyNodeThatMayCompleteASecondClusterIsRefused() {
        answer("b", "b-refused", "c-empty");
        assertThat(claims.mayReceive("c-empty", null)).isFalse();
        assertThat(claims.maySend(null)).isFalse();
        pings(20, "b", "b-refused");
        claims.remove("b-refused");
        assertThat(claims.maySend(null)).isFalse();
        assertThat(claims.refusedFor()).isEqualTo("b:1");
    }

    @Test
    void crashOfAnotherNodeOnlyDelaysAnEmptyOne() {
        answer("b-crashed", "b-restarted");
        assertThat(claims.maySend(null)).isFalse();
        pings(AddressClaims.PINGS_UNTIL_SILENT, "b-restarted");
        assertThat(claims.maySend(null)).isTrue();
        pings(20, "b-restarted");
        assertThat(claims.maySend(null)).isTrue();
    }

    /** Some address seems to have two nodes all the time, but no two nodes ever run at one. */
    @ParameterizedTest
    @ValueSource(strings = {"b-again", "c-restarted"})
    void crashesInARowOnlyDelayAnEmptyNode(String second) {
        answer("b-crashed", "c", "b-restarted");
        pings(4, "c", "b-restarted");
        String other = second.startsWith("b") ? "c" : "b-restarted";
        List<String> warnings = new ArrayList<>();
        for (int ping = 0; ping < 20; ping++) {
            answer(second, other);
            warnings.add(claims.onPing());
        }
        assertThat(claims.maySend(null)).isTrue();
        assertThat(warnings).containsOnlyNulls();
    }
}
