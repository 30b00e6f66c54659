package io.raftqueue.system.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class InterruptedTakesTest {
    private final InterruptedTakes takes = new InterruptedTakes(Duration.ofSeconds(5));

    private static long seconds(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    /** Sends one message per second, and from second 100 takes one per second, except for the missing one. */
    private void history(long messages, long missing) {
        for (long m = 0; m < messages; m++) {
            takes.recordSent(m, seconds(m), seconds(m) + 1);
            if (m != missing) {
                takes.recordTaken(m, seconds(100 + m), seconds(100 + m) + 1);
            }
        }
    }

    @Test
    void concurrentInterruptedTakeExplainsMissingMessage() {
        history(50, 20);
        takes.recordInterrupted(seconds(120));
        assertThat(takes.missing()).isEqualTo(1);
        assertThat(takes.unexplained()).isEmpty();
    }

    /** They may still be in the queue, or a take interrupted before the queue was found empty may have removed them. */
    @Test
    void undeliveredMessagesAreNoViolationWithoutDrain() {
        history(50, 20);
        takes.recordEmpty(seconds(200), seconds(201));
        assertThat(takes.violationsWithoutDrain()).isEmpty();
    }

    @Test
    void lateDeliveryIsExplainedWithoutDrain() {
        history(50, 20);
        takes.recordTaken(20, seconds(140), seconds(140) + 1);
        takes.recordAbandoned(seconds(120), seconds(121));
        assertThat(takes.violationsWithoutDrain()).isEmpty();
    }

    @Test
    void noTakeExplainsTwo() {
        history(50, 20);
        takes.recordSent(100, seconds(20), seconds(20) + 1);
        takes.recordInterrupted(seconds(120));
        assertThat(takes.unexplained()).hasSize(1);
    }

    @Test
    void messageNotYetAtHeadCannotHaveBeenRemoved() {
        history(50, 20);
        takes.recordInterrupted(seconds(105));
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    @Test
    void takeStartedAfterLaterDeliveriesExplainsNothing() {
        history(50, 20);
        takes.recordInterrupted(seconds(122));
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    @Test
    void removedMessageMayGoToLaterCaller() {
        history(50, 20);
        takes.recordTaken(20, seconds(140), seconds(140) + 1);
        assertThat(takes.explained()).isEmpty();
        takes.recordInterrupted(seconds(120));
        assertThat(takes.explained()).containsExactly(Map.entry(20L, seconds(120)));
    }

    @Test
    void lateDeliveryWithoutCauseStaysUnexplained() {
        history(50, 20);
        takes.recordTaken(20, seconds(140), seconds(140) + 1);
        takes.recordInterrupted(seconds(130));
        assertThat(takes.explained()).isEmpty();
    }

    @Test
    void missingMessageWithoutInterruptedTakeIsLost() {
        history(50, 20);
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    @Test
    void abandonedTakeMayDelayButNotLoseMessage() {
        history(50, 20);
        takes.recordAbandoned(seconds(120), seconds(121));
        assertThat(takes.unexplained()).containsExactly(20L);
        takes.recordTaken(20, seconds(140), seconds(140) + 1);
        assertThat(takes.explained()).containsExactly(Map.entry(20L, seconds(120)));
    }

    /** Later messages are delivered while it is requeued, so the take that loses it may start after them. */
    @Test
    void interruptedTakeMayRemoveRequeuedMessage() {
        history(50, 20);
        takes.recordAbandoned(seconds(120), seconds(123));
        takes.recordInterrupted(seconds(123));
        assertThat(takes.explained()).containsExactly(Map.entry(20L, seconds(123)));
    }

    @Test
    void messageMayBeRequeuedRepeatedlyBeforeItIsRemoved() {
        history(50, 20);
        takes.recordAbandoned(seconds(120), seconds(123));
        takes.recordAbandoned(seconds(123), seconds(130));
        takes.recordInterrupted(seconds(130));
        assertThat(takes.unexplained()).isEmpty();
    }

    @Test
    void messageOvertakenAfterItsRequeueIsLost() {
        history(50, 20);
        takes.recordAbandoned(seconds(120), seconds(123));
        takes.recordInterrupted(seconds(126));
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    @Test
    void messageOvertakenBeforeAnyTakeWasAbandonedIsLost() {
        history(50, 20);
        takes.recordAbandoned(seconds(122), seconds(125));
        takes.recordInterrupted(seconds(125));
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    @Test
    void messageAbsentFromEmptyQueueAfterItsRequeueIsLost() {
        history(22, 20);
        takes.recordAbandoned(seconds(120), seconds(123));
        takes.recordEmpty(seconds(122), seconds(123));
        takes.recordInterrupted(seconds(140));
        assertThat(takes.unexplained()).isEmpty();
        takes.recordEmpty(seconds(130), seconds(131));
        assertThat(takes.unexplained()).containsExactly(20L);
    }

    /** The history files of a CI run are often gone when someone reads its output. */
    @Test
    void lossIsReportedWithTheTimesThatProveIt() {
        history(50, 20);
        takes.recordInterrupted(seconds(122));
        assertThat(takes.toString())
                .contains("20 needs one that started between 114000 and 121000 ms")
                .contains("they started at [122000] ms");
    }

    /** A message taken for an abandoned call is invisible until it is requeued. */
    @Test
    void queueMayAppearEmptyDuringRequeue() {
        emptyTakeWhileOneMessageWaits();
        takes.recordAbandoned(seconds(5), seconds(6));
        assertThat(takes.violations()).isEmpty();
    }

    @Test
    void emptyResultWithoutAbandonedTakeIsViolation() {
        emptyTakeWhileOneMessageWaits();
        takes.recordAbandoned(seconds(3), seconds(4));
        assertThat(takes.violations()).singleElement().asString().startsWith("empty");
    }

    private void emptyTakeWhileOneMessageWaits() {
        takes.recordSent(1, seconds(1), seconds(2));
        takes.recordTaken(1, seconds(9), seconds(10));
        takes.recordEmpty(seconds(6), seconds(7));
    }
}
