package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Results between workers, servers and callers that differ in their codecs or limits. */
class ResultsTest extends SingleNodeTestBase {
    private static final int SERVER_LIMIT = 1_000;

    ResultsTest() {
        super(new SingleNodeFixture(1 << 20, SERVER_LIMIT));
        queue.changeSettings(Map.of("keepOutcomes", "1h", "maxDeliveries", "1", "lease", "1h"));
    }

    private <R> MessageOutcome doneWith(R result, PayloadCodec<R> codec) throws InterruptedException {
        long id = queue.send("job");
        Delivery<String> job = queue.lease();
        job.setResult(result, codec);
        job.ack();
        return queue.outcome(id);
    }

    @Test
    void textAndBytesAreReadHoweverTheyWereWritten() throws InterruptedException {
        for (PayloadCodec<String> codec : List.of(PayloadCodec.string(), PayloadCodec.json(String.class))) {
            assertThat(doneWith("\"a\" b", codec).result(String.class)).isEqualTo("\"a\" b");
        }
        for (PayloadCodec<byte[]> codec : List.of(PayloadCodec.bytes(), PayloadCodec.json(byte[].class))) {
            assertThat(doneWith(new byte[] {1, 2}, codec).result(byte[].class)).containsExactly(1, 2);
        }
    }

    @Test
    void jacksonWritesAnOutcomeWithItsResultOrError() throws Exception {
        PayloadCodec<String> json = PayloadCodec.of(
                "application/json",
                text -> text.getBytes(StandardCharsets.UTF_8),
                bytes -> new String(bytes, StandardCharsets.UTF_8));
        List<MessageOutcome> done = List.of(
                doneWith("{\"price\":9.90}", json),
                doneWith("42", PayloadCodec.string()),
                doneWith(new byte[] {1, 2}, PayloadCodec.bytes()),
                doneWith("1,", json));
        long rejected = queue.send("job");
        queue.lease().reject("no such customer");

        assertThat(done)
                .map(new ObjectMapper()::writeValueAsString)
                .containsExactly(
                        "{\"state\":\"done\",\"id\":\"1\",\"contentType\":\"application/json\",\"result\":{\"price\":9.90}}",
                        "{\"state\":\"done\",\"id\":\"2\",\"contentType\":\"text/plain; charset=utf-8\",\"result\":\"42\"}",
                        "{\"state\":\"done\",\"id\":\"3\",\"contentType\":\"application/octet-stream\",\"resultBase64\":\"AQI=\"}",
                        "{\"state\":\"done\",\"id\":\"4\",\"contentType\":\"application/json\",\"resultBase64\":\"MSw=\"}");
        assertThat(new ObjectMapper().writeValueAsString(queue.outcome(rejected)))
                .isEqualTo("{\"state\":\"dead\",\"id\":\"5\",\"error\":\"no such customer\"}");
    }

    @Test
    void resultThatOnlyTheServerRefusesFailsItsJobAndNoOther() {
        List<Long> ids = queue.sendAll(List.of("1", "" + (SERVER_LIMIT + 1), "3"));
        try (HttpAdapter server = Loopback.serve(fixture.node);
                RaftQueueClient client = Loopback.connect(server.address())) {
            client.queue(queue.name(), PayloadCodec.string())
                    .subscribe(
                            WorkerOptions.of(2),
                            3,
                            Duration.ofMinutes(1),
                            jobs -> jobs.forEach(job ->
                                    job.setResult("x".repeat(Integer.parseInt(job.payload())), PayloadCodec.string())));
            List<MessageOutcome> outcomes = ids.stream()
                    .map(id -> queue.outcomeAsync(id, Duration.ofMinutes(1)).join())
                    .toList();

            assertThat(outcomes).map(MessageOutcome::state).containsExactly(State.DONE, State.DEAD, State.DONE);
            assertThat(outcomes.get(1).error()).contains("a result has 1001 bytes, more than the 1000");
            assertThat(outcomes.get(2).result(PayloadCodec.string())).isEqualTo("xxx");
        }
    }
}
