package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.inGroup;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredState;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A redrive returns the dead letters of its start, and each group in order, wherever they are. */
@Tag("deterministic")
class RedriveOrderTest {
    private final StateWithLog node = new StateWithLog();

    private static MessageBody letter(String group, String text, long sentAt) {
        return inGroup(group, new MessageBody(body(text, 8).payload(), "", Map.of(), sentAt, null));
    }

    private void rejectAll() {
        while (node.state.stats("q").depth() > 0) {
            node.reject("q", node.lease("q", 1_000), null);
        }
    }

    private void start() {
        node.apply(new StartRedrive("q", true, "dead", true, List.of("q"), List.of(), null, 0, 1));
    }

    private void steps(int pageSize) {
        for (RedrivePage page = page(pageSize); page != null; page = page(pageSize)) {
            node.apply(page.prepare(node::read));
            node.restart();
        }
    }

    private RedrivePage page(int size) {
        return node.state.findRedrivePage(0, node.time, size);
    }

    private RedriveProgress progress() {
        return node.state.stats("q").redrives().get(0);
    }

    private void splitGroup() {
        node.setDeadLetterQueue("q", "dead");
        node.send(
                "q",
                letter("g", "1", 1),
                letter("g", "2", 1),
                letter("g", "3", 1),
                letter("other", "other", 1),
                body("plain", 8),
                letter("g", "4", 1));
        rejectAll();
        node.apply(node.nextMove(2));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void theRestOfAGroupFollowsItsLettersFromTheDeadLetterQueue(int pageSize) {
        splitGroup();

        start();
        steps(pageSize);

        assertThat(node.texts("q")).containsExactly("other", "plain", "1", "2", "3", "4");
        assertThat(node.ids("q", StoredState.READY)).startsWith(4L, 5L).hasSize(6);
        assertThat(progress().moved()).isEqualTo(6);
    }

    @Test
    void theRestOfAGroupWaitsForCapacityInsteadOfOvertaking() {
        splitGroup();
        node.set("q", Setting.MAX_MESSAGES, 2);

        start();
        steps(100);
        assertThat(progress().state()).isEqualTo(RedriveProgress.State.TARGET_FULL);
        node.set("q", Setting.MAX_MESSAGES, 0);
        steps(100);

        assertThat(node.texts("q")).containsSubsequence("1", "2", "3", "4");
    }

    @Test
    void anExpiredLetterKeepsItsSideOfTheMovedOnes() {
        node.setDeadLetterQueue("q", "dead");
        node.set("q", Setting.KEEP_EXPIRED, 1);
        node.send(
                "q",
                List.of(
                        new OutgoingMessage(letter("g", "1", 1), -1, 10),
                        outgoing(letter("g", "2", 2)),
                        new OutgoingMessage(letter("g", "3", 2), -1, 10)));
        node.time += 10;
        rejectAll();
        node.apply(node.nextMove(1));

        start();
        steps(100);

        assertThat(node.texts("q")).containsExactly("1", "2", "3");
    }

    @Test
    @Tag("heavy")
    void moreGroupsThanARedriveRemembersStayInOrder() {
        int groups = 1_100;
        node.setDeadLetterQueue("q", "dead");
        node.send("q", 2 * groups, number -> outgoing(letter("g" + number % groups, "" + number, 1)));
        rejectAll();
        node.apply(node.nextMove(groups));

        start();
        steps(1_000);

        assertThat(node.texts("q"))
                .isEqualTo(
                        IntStream.range(0, 2 * groups).mapToObj(String::valueOf).toList());
    }

    @Test
    void aLetterThatDiesAfterTheStartStays() {
        node.setDeadLetterQueue("q", "dead");
        node.send("q", body("late", 8), body("early", 8));
        List<DeliveryCommand.Delivery> leased = node.lease("q", 2);
        node.reject("q", leased.subList(1, 2), null);
        start();
        node.time++;
        node.reject("q", leased.subList(0, 1), null);

        steps(1);

        assertThat(node.ids("q", StoredState.REJECTED)).containsExactly(1L);
        assertThat(progress().state()).isEqualTo(RedriveProgress.State.COMPLETED);
        assertThat(progress().moved()).isEqualTo(1);
    }
}
