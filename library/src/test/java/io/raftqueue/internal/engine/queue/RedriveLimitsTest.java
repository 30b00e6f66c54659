package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.inGroup;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A redrive stays within its limits at every step, and leaves no message behind because of them. */
@Tag("deterministic")
class RedriveLimitsTest {
    private static final int KIB = 1 << 10;

    private final StateWithLog node = new StateWithLog();

    /** Starts to move all messages of the queue "dead" to "q". */
    private void drain(int rate) {
        node.set("q", Setting.PAUSED, 0);
        node.apply(new StartRedrive("dead", false, "dead", false, List.of("q"), List.of(), null, rate, 1));
    }

    private RedrivePage page() {
        return node.state.findRedrivePage(0, node.time, 2_000);
    }

    /** Applies steps while one is due, and returns how many bodies each has written. */
    private List<Integer> steps() {
        List<Integer> written = new ArrayList<>();
        for (RedrivePage page = page(); page != null; page = page()) {
            RedriveStep step = page.prepare(node::read);
            written.add(step.moved().size());
            assertThat(written).hasSizeLessThan(20);
            node.apply(step);
            node.restart();
        }
        return written;
    }

    private RedriveProgress progress(String queue) {
        return node.state.stats(queue).redrives().get(0);
    }

    @Test
    void aStepWrites256KibibytesOrOneMessage() {
        node.send("dead", body("a", 128 * KIB), body("b", 128 * KIB), body("c", 1), body("d", 300 * KIB), body("e", 1));
        drain(0);

        assertThat(steps()).containsExactly(2, 1, 1, 1);
        assertThat(node.texts("q")).containsExactly("a", "b", "c", "d", "e");
        assertThat(node.messages("dead")).isEmpty();
    }

    @Test
    void headersCountTowardsTheSizeOfAStep() {
        MessageBody half = body("a", 128 * KIB);
        node.send("dead", half, half.withHeaders(Map.of("name", "value")));
        drain(0);

        assertThat(steps()).containsExactly(1, 1);
    }

    @Test
    void aStepReadsFourMebibytesAndTheNextContinuesBehindThem() {
        node.setDeadLetterQueue("q", "dead");
        node.send("dead", Collections.nCopies(4, outgoing(body("foreign", KIB * KIB))));
        node.send("q", body("own", 3));
        node.reject("q", node.lease("q", 1), null);
        node.apply(node.nextMove(1));
        node.apply(new StartRedrive("q", true, "dead", true, List.of("q"), List.of(), null, 0, 1));

        assertThat(steps()).containsExactly(0, 1);
        assertThat(node.texts("q")).containsExactly("own");
    }

    @ParameterizedTest
    @CsvSource({"MAX_MESSAGES, 3", "MAX_BYTES, 30"})
    void aStepWritesOneBodyMoreThanTheTargetAcceptsAndResumesWhenThatFits(Setting limit, long value) {
        node.set("q", limit, value);
        node.send("q", body("old", 10));
        node.send("dead", body("a", 10), body("b", 10), body("c", 10), body("d", 10), body("e", 10));
        drain(0);

        assertThat(steps()).containsExactly(3);
        assertThat(progress("dead").state()).isEqualTo(RedriveProgress.State.TARGET_FULL);
        assertThat(node.texts("q")).containsExactly("old", "a", "b");

        node.apply(new Command.Take("q", 1));
        assertThat(steps()).containsExactly(2);
        assertThat(node.texts("q")).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @ValueSource(strings = {"MAX_BYTES", "MAX_MESSAGE_BYTES"})
    void onlyAMessageAboveTheTargetsLimitIsSkipped(Setting limit) {
        node.set("q", limit, 10);
        node.send("dead", body("large", 11), body("fits", 10));
        drain(0);

        steps();

        assertThat(node.texts("q")).containsExactly("fits");
        assertThat(node.texts("dead")).containsExactly("large");
    }

    @Test
    void aMessageWhoseBodyCannotBeReadWaitsForTheNextStep() {
        node.send("dead", body("a", 1), body("b", 1), body("c", 1));
        drain(0);
        RedrivePage.BodyReader withoutSecond = (bodyQueue, body) -> body == 2 ? null : node.read(bodyQueue, body);

        node.apply(page().prepare(withoutSecond));
        assertThat(page().prepare(withoutSecond)).isNull();
        assertThat(node.texts("q")).containsExactly("a");

        steps();
        assertThat(node.texts("q")).containsExactly("a", "b", "c");
    }

    @Test
    void aShortageIsRecordedOnceAndSkipsNothing() {
        node.send("dead", body("a", 1), body("b", 1));
        drain(0);
        assertThat(page().mayMove()).isTrue();

        node.apply(page().stall(RedriveStep.Shortage.DISK));
        assertThat(page().stall(RedriveStep.Shortage.DISK)).isNull();

        steps();
        assertThat(node.texts("q")).containsExactly("a", "b");
    }

    @Test
    void onlyATargetThatTracksEveryMessageNeedsMoreHeap() {
        node.send("dead", body("a", 1));
        drain(0);
        assertThat(page().growingTargets()).isEmpty();

        node.set("q", Setting.TIME_TO_LIVE, 1_000);
        node.set("q", Setting.KEEP_EXPIRED, 1);

        assertThat(page().growingTargets()).containsExactly("q");
    }

    @Test
    void aRateHoldsOverTimeAndCatchesUpOnHalfASecond() {
        node.send("dead", Collections.nCopies(100, outgoing(body("a", 1))));
        drain(10);

        node.time += 300;
        assertThat(steps()).containsExactly(3);
        node.time += 200;
        assertThat(steps()).containsExactly(2);
        node.time += 60_000;
        assertThat(steps()).containsExactly(6);
    }

    @ParameterizedTest
    @CsvSource({"999, 2", "1000, 1"})
    void afterAThousandGroupsWithASkippedMessageAllGroupsStay(int skippedGroups, int moved) {
        node.set("q", Setting.MAX_MESSAGE_BYTES, 1);
        node.send("dead", skippedGroups, group -> outgoing(inGroup("g" + group, body("xx", 2))));
        node.send("dead", inGroup("g0", body("a", 1)), inGroup("other", body("b", 1)), body("c", 1));
        drain(0);

        steps();

        assertThat(node.texts("q")).hasSize(moved).endsWith("c").doesNotContain("a");
    }

    @Test
    void aQueueRunsTenRedrivesAndRemembersTheLastTen() {
        node.send("q", body("a", 1));
        node.reject("q", node.lease("q", 1), null);
        for (long id = 1; id <= StartRedrive.MAX_RUNNING; id++) {
            assertThat(startInPlace(id)).isInstanceOf(Result.Redrives.class);
        }
        assertThat(page().mayMove()).isFalse();
        assertThat(startInPlace(11)).isEqualTo(new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES));

        steps();
        assertThat(startInPlace(11)).isInstanceOf(Result.Redrives.class);
        node.restart();

        assertThat(node.state.stats("q").redrives()).hasSize(RedriveProgress.MAX_ENDED);
        assertThat(progress("q").id()).isEqualTo(11);
    }

    private Result startInPlace(long id) {
        return node.apply(new StartRedrive("q", true, null, true, List.of("q"), List.of(id), null, 0, 1));
    }

    @Test
    void aRedriveKeepsExactlyTheDeadLettersOfItsStartOutOfTheDeadLetterQueue() {
        node.setDeadLetterQueue("q", "dead");
        node.send("q", body("a", 1), body("b", 1));
        node.reject("q", node.lease("q", 2), null);
        String otherError = "0123456789ab";
        node.apply(new StartRedrive("q", true, null, true, List.of("q"), List.of(), otherError, 0, 1));
        node.send("q", body("c", 1));
        node.reject("q", node.lease("q", 1), null); // in the same millisecond
        assertThat(node.state.findMovableDeadLetters("", 9).messages())
                .extracting(StoredMessage::id)
                .containsExactly(3L);

        node.apply(node.state.findRedrivePage(0, node.time, 1).prepare(node::read));

        assertThat(node.state.findMovableDeadLetters("", 9).messages())
                .extracting(StoredMessage::id)
                .containsExactly(1L, 3L);
    }
}
