package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client receives a backlog although its limit for one message exceeds a server's limit for a fetch of several. */
class RaisedMessageLimitTest {
    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture(AccessMode.CLIENT, 64 << 20, 8 << 20);

    private final RaftQueue<byte[]> jobs = fixture.queue("jobs", PayloadCodec.bytes());

    private void send(int messages, int bytes) {
        for (int i = 0; i < messages; i++) {
            jobs.send(new byte[bytes]);
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 500000", "2, 5000000"})
    void workerWithSeveralHandlersReceivesTheBacklog(int messages, int bytes) {
        send(messages, bytes);
        var handled = new AtomicInteger();

        jobs.subscribe(4, job -> handled.incrementAndGet());

        await().untilAsserted(() -> assertThat(handled).hasValue(messages));
    }

    @Test
    void pollReturnsSeveralMessages() throws InterruptedException {
        send(10, 500_000);

        assertThat(jobs.poll(2, Duration.ZERO)).hasSize(2);
    }
}
