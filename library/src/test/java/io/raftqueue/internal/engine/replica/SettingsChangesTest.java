package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what a member reports to its map of queues, and to the callers that replace settings. */
@Tag("deterministic")
class SettingsChangesTest {
    private final NodeScenario scenario = new NodeScenario(3, 0);
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember follower = scenario.followers().get(0);
    private final List<Map<String, Settings>> updates = new ArrayList<>();

    private CompletableFuture<Result> setLimit(SimulatedMember at, String queue, long messages) {
        var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, null, Map.of(), Set.of(), 0);
        return scenario.submit(at, new Command.Configure(queue, Map.of(Setting.MAX_MESSAGES, messages), options), 600);
    }

    private static Settings limit(long messages) {
        return Settings.INITIAL.with(Map.of(Setting.MAX_MESSAGES, messages));
    }

    private Result.Configured.Previous previous(CompletableFuture<Result> call) {
        return ((Result.Configured) scenario.awaitResult(call)).previous();
    }

    @Test
    void messagesDoNotTouchTheMap() {
        follower.queueMap = updates::add;

        scenario.awaitResult(scenario.send(follower, 10, 30));
        scenario.awaitResult(scenario.send(follower, 10, 30));
        scenario.apply(follower, new Command.Take(NodeScenario.QUEUE, 1), 30);

        assertThat(updates).containsExactly(Map.of(NodeScenario.QUEUE, Settings.INITIAL));
    }

    @Test
    void eachCommandOfABatchLearnsWhatItReplaced() {
        // Fills the session's window, so that the commands below wait, and share a batch.
        for (int i = 0; i < 20; i++) {
            var unused = scenario.submit(follower, new Command.Purge("other"), 30);
        }
        follower.queueMap = updates::add;

        var created = setLimit(follower, "a", 1);
        var repeated = setLimit(follower, "a", 1);
        var deleted = scenario.submit(follower, new Command.DeleteQueue("a"), 30);
        var recreated = setLimit(follower, "a", 2);

        assertThat(previous(created).settings()).isNull();
        assertThat(previous(repeated).settings()).isEqualTo(limit(1));
        assertThat(scenario.awaitResult(deleted)).isEqualTo(new Result.Deleted(true));
        assertThat(previous(recreated).settings()).isNull();
        assertThat(updates).containsExactly(Map.of("a", limit(2)));
    }

    @Test
    void snapshotReportsItsNetChangeAndNoPreviousSettings() {
        scenario.awaitResult(setLimit(follower, "deleted", 1));
        follower.queueMap = updates::add;
        scenario.network = (to, message) -> !to.equals(follower);
        var skipped = setLimit(follower, "a", 1);
        scenario.within(10, () -> leader.core.state().stats("a") != null);
        long index = leader.core.state().appliedIndex();
        scenario.apply(leader, new Command.DeleteQueue("deleted"), 30);
        scenario.sendInTurn(leader, 200, 1_000, 30);
        scenario.apply(leader, new Command.DeleteQueue(NodeScenario.QUEUE), 30);
        scenario.compact(leader, index);

        scenario.network = (to, message) -> true;

        assertThat(previous(skipped)).isNull();
        assertThat(updates).hasSize(1);
        assertThat(updates.get(0)).hasSize(2).containsEntry("a", limit(1)).containsEntry("deleted", null);
    }
}
