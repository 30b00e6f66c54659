package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A longer time to live reaches the waiting messages only on request. */
class ExtendTimeToLiveTest {
    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture();

    private final RaftQueue<String> queue = fixture.node.queue("q", PayloadCodec.string());

    @BeforeEach
    void send() {
        queue.changeSettings(Map.of("timeToLive", "1h"));
        queue.send("own", SendOptions.none().timeToLive(Duration.ofHours(1)));
        queue.send("first");
        queue.send("second");
    }

    private String pollAfterHours(int hours) {
        fixture.replica.advanceTime(Duration.ofHours(hours));
        return queue.asBlockingQueue().poll();
    }

    private int put(String query, String settings) throws IOException {
        return RawHttp.once(fixture.serve().address(), "PUT /queues/q" + query, settings)
                .status();
    }

    @Test
    void aRepeatedCallExtendsOnce() {
        queue.extendTimeToLive(Duration.ofHours(10));
        assertThat(pollAfterHours(9)).isEqualTo("first");

        queue.extendTimeToLive(Duration.ofHours(10));
        assertThat(pollAfterHours(2)).isNull();
    }

    @Test
    void httpExtendsWithTheOption() throws IOException {
        assertThat(put("?extendWaiting=true", "{\"timeToLive\":\"1m\"}")).isEqualTo(400);
        assertThat(put("?extendWaiting=true", "{}")).isEqualTo(400);
        assertThat(put("?extendWaiting=true", "{\"timeToLive\":\"0s\",\"maxDeliveries\":3}"))
                .isEqualTo(204);

        assertThat(pollAfterHours(100)).isEqualTo("first");
        assertThat(queue.settings()).containsEntry("maxDeliveries", "3");
    }

    @Test
    void httpDoesNotExtendWithoutIt() throws IOException {
        assertThat(put("", "{\"timeToLive\":\"10h\"}")).isEqualTo(204);

        assertThat(pollAfterHours(2)).isNull();
    }
}
