package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each case has three messages and at most one request that a killed worker had in flight. */
@Tag("deterministic")
class WorkerJournalsTest {
    private static final int ACKED = 204;
    private static final int KILLED = 0;

    private final WorkerJournals journals = new WorkerJournals();

    private List<String> violations(long leases) {
        return journals.violations(List.of(1L, 2L, 3L), leases, 1);
    }

    private void assertViolation(long leases, String prefix) {
        assertThat(violations(leases)).singleElement().asString().startsWith(prefix);
    }

    @Test
    void acceptsRedeliveryAfterWorkerWasKilled() {
        journals.add(1, 1, 10, KILLED);
        journals.add(2, 1, 11, ACKED);
        journals.add(3, 1, 12, KILLED); // after its ack had arrived
        journals.add(1, 2, 20, ACKED);
        assertThat(violations(4)).isEmpty();
    }

    @Test
    void acceptsALateFirstDeliveryOfAMessageThatWasReleased() {
        journals.add(2, 1, 11, ACKED);
        journals.add(1, 1, 12, ACKED);
        journals.add(3, 1, 13, ACKED);
        assertThat(violations(3)).isEmpty();
    }

    @Test
    void rejectsMoreLateFirstDeliveriesThanKilledWorkersRequested() {
        journals.add(3, 1, 11, ACKED);
        journals.add(1, 1, 12, ACKED);
        journals.add(2, 1, 13, ACKED);
        assertViolation(3, "order: messages [2, 1] came after later ones");
    }

    @Test
    void rejectsRedeliveriesThatNoMessageShows() {
        journals.add(1, 1, 10, ACKED);
        journals.add(2, 1, 11, ACKED);
        journals.add(3, 1, 12, ACKED);
        assertViolation(5, "counts: the queue reports 5");
    }

    @Test
    void rejectsDeliveryAfterAck() {
        journals.add(1, 1, 10, ACKED);
        journals.add(2, 1, 11, ACKED);
        journals.add(3, 1, 12, ACKED);
        journals.add(1, 2, 13, ACKED);
        assertViolation(4, "doubled: message 1");
    }

    @Test
    void rejectsUndeliveredOrUnacknowledgedMessages() {
        journals.add(1, 1, 10, ACKED);
        journals.add(2, 1, 11, 409);
        assertThat(violations(2)).hasSize(2).allMatch(violation -> violation.startsWith("lost: "));
    }
}
