package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class RateLimitScenariosTest {
    /** The consumer is on a follower, and asks only when it is woken. */
    @ParameterizedTest
    @ValueSource(longs = {3, 40, 500})
    void aLimitedQueueReachesItsRate(long perSecond) {
        int seconds = 4;
        NodeScenario scenario = new NodeScenario(3);
        SimulatedMember follower = scenario.followers().get(0);
        var body = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
        scenario.apply(follower, new Command.Configure("q", Map.of(Setting.RATE_MESSAGES, perSecond)), 30);
        List<CompletableFuture<Result>> takes = new ArrayList<>();
        follower.arrivals = queue -> {
            takes.add(new CompletableFuture<>());
            follower.submitInNextBatch(new Command.Take(queue, 1_000), takes.get(takes.size() - 1), 30_000_000_000L);
        };
        scenario.apply(
                follower, new Command.SendAll("q", Collections.nCopies((int) (2L * seconds * perSecond), body)), 30);

        scenario.advance(seconds);

        assertThat(takes).noneMatch(CompletableFuture::isCompletedExceptionally);
        assertThat((double) follower.core.state().stats("q").taken())
                .isBetween(0.9 * perSecond * seconds, 1 + perSecond * (seconds + 0.2));
    }
}
