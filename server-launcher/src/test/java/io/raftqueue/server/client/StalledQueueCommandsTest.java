package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commands for a backlog that nobody consumes. */
class StalledQueueCommandsTest extends ProxiedNodeFixture {
    @Test
    void moveSaysThatItsSourceIsPaused() {
        queue.send("a");
        queue.changeSettings(Map.of("paused", "true"));

        assertThat(run("move", name, name + "-to").err()).contains("is paused");
    }

    @Test
    void onlyALongerTimeToLiveIsAppliedToWaitingMessages() {
        run("set", name, "timeToLive=2h");

        assertThat(run("set", name, "timeToLive=1h", "--extend-waiting").err()).contains("only a longer timeToLive");
        assertThat(run("set", name, "timeToLive=3h", "--extend-waiting").code()).isZero();
    }
}
