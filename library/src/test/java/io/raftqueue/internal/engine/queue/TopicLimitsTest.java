package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberReport;
import java.util.Collections;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What topics do with more messages or subscribers than a script can show. */
@Tag("deterministic")
class TopicLimitsTest {
    private static final MessageBody BODY = StateWithLog.body("m", 1_000);

    private final StateWithLog node = new StateWithLog();

    @Test
    void theHundredAndFirstSubscriptionIsRefused() {
        node.apply(subscribe("t", Subscriber.MAX_SUBSCRIBERS));
        assertThat(node.apply(subscribe("t", subscriber("more", false))))
                .isEqualTo(Result.Refused.by("t", Result.Refusal.TOO_MANY_SUBSCRIBERS));
        assertThat(node.state.stats("more")).isNull();
        assertThat(node.apply(subscribe("t", subscriber("s0", true)))).isEqualTo(new Result.Configured());
    }

    /** The filters must be evaluated even where they match nothing. */
    @Test
    @Tag("heavy")
    void messagesTimesSubscriptionsAreBounded() {
        for (int i = 0; i < Subscriber.MAX_SUBSCRIBERS; i++) {
            node.apply(subscribe("t", subscriber("s" + i, false, i == 0 ? "!h" : "h=*")));
        }
        int most = Subscriber.MAX_COPIES / Subscriber.MAX_SUBSCRIBERS;
        assertThat(node.apply(new Command.SendAll("t", Collections.nCopies(most + 1, BODY))))
                .isEqualTo(Result.Refused.by("t", Result.Refusal.TOO_MANY_COPIES));
        assertThat(node.apply(new Command.SendAll("t", Collections.nCopies(most, BODY))))
                .isEqualTo(new Result.Sent(1, most));
        assertThat(node.bodiesInLog()).isEqualTo(most);
    }

    /** Each subscriber would get a copy of its own, but all of them together free the garbage only once. */
    @ParameterizedTest
    @CsvSource({"1, 2, true", "10, 2, false", "10, 9, false", "10, 11, true"})
    void cleanerWritesNoMoreForAllSubscribersThanItFrees(int subscribers, int takenPerDelayed, boolean rewrites) {
        node.apply(subscribe("t", subscribers));
        publishAndTake(BODY, takenPerDelayed);
        assertThat(!node.state.findPinningBodies(1, 100).isEmpty()).isEqualTo(rewrites);
    }

    @Test
    void subscribersThatShareNothingAreCleanedLikeAnyQueue() {
        for (int i = 0; i < 10; i++) {
            node.apply(subscribe("t", subscriber("s" + i, false, "to=" + i)));
        }
        for (int i = 0; i < 10; i++) {
            publishAndTake(BODY.withHeaders(Map.of("to", "" + i)), 2);
        }
        assertThat(node.state.findPinningBodies(1, 100)).isNotEmpty();
    }

    @Test
    void subscriberThatAloneKeepsMessagesIsCleanedLikeAnyQueue() {
        node.apply(subscribe("t", 10));
        publishAndTake(BODY, 2);
        IntStream.range(1, 10).forEach(i -> node.apply(new Command.Purge("s" + i)));
        assertThat(node.state.findPinningBodies(1, 100)).isNotEmpty();
    }

    /** A backup has the consumed messages behind a waiting one once for each subscriber. */
    @Test
    void toleratedGarbageCountsTheCopyOfEachSubscriber() {
        node.apply(subscribe("t", 10));
        publishAndTake(BODY, 20);
        long consumed = 100L * BODY.size();
        assertThat(node.state.findPinningBodies(10 * consumed, 100)).isNotEmpty();
        assertThat(node.state.findPinningBodies(11 * consumed, 100)).isEmpty();
    }

    private void publishAndTake(MessageBody body, int takenPerDelayed) {
        int period = 1 + takenPerDelayed;
        node.send("t", 5 * period, i -> new OutgoingMessage(body, i % period == 0 ? 60_000 : -1, -1));
        node.state.allStats().forEach(queue -> node.apply(new Command.Take(queue.name(), 1_000, 0, true)));
    }

    @Test
    void subscriptionsAreChargedToTheHeapOfTheirTopic() {
        node.apply(subscribe("t", 1));
        long before = heapOfTopic();
        Subscriber filtered = subscriber("more", false, "region=eu,us");
        node.apply(subscribe("t", subscriber("more", false)));
        node.apply(subscribe("t", filtered));
        assertThat(heapOfTopic()).isEqualTo(before + filtered.heapBytes());

        node.apply(new Command.DeleteQueue("more"));
        assertThat(heapOfTopic()).isEqualTo(before);
    }

    private long heapOfTopic() {
        return node.state.usage("t").messageHeap();
    }

    @Test
    void aSubscriberThatMayDropIsFullWhileItsLastMessageDoesNotFitAndBlocksOnlyForTheHeap() {
        node.apply(subscribe("t", subscriber("s", true)));
        node.set("s", Setting.MAX_BYTES, 1_999);
        node.send("t", BODY);
        node.send("t", BODY);
        assertThat(report(false).drops()).isTrue();
        assertThat(report(false).blocks()).isFalse();

        node.set("s", Setting.MAX_BYTES, 2_000);
        assertThat(report(false).drops()).isFalse();
        assertThat(report(true).blocks()).isTrue();
    }

    private SubscriberReport report(boolean heapFull) {
        return SubscriberReport.of("t", node.state::stats, queue -> heapFull).get(0);
    }
}
