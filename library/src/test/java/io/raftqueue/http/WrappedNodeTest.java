package io.raftqueue.http;

import io.raftqueue.simulation.Proxies;
import org.junit.jupiter.api.AutoClose;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The HTTP adapter on an application's wrapper of a real node. */
class WrappedNodeTest {
    @AutoClose
    private static RaftNode node;

    private final String name = "q" + UUID.randomUUID();
    private final String path = "/queues/" + name;
    private final RaftQueue<String> jobs = node.queue(name, PayloadCodec.string());
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private HttpAdapter http;

    enum Wrapper {
        FORWARDS_ALL,
        HIDES_UNWRAP,
        DECORATES_HANDLES
    }

    @BeforeAll
    static void start() throws InterruptedException {
        node = TestNodes.temporary();
        node.awaitReady(Duration.ofMinutes(1));
    }

    @AfterEach
    void stopServing() {
        if (http != null) {
            http.close();
        }
    }

    private <T> T wrap(Class<T> type, Object target, Wrapper kind) {
        return Proxies.of(type, (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    if (kind == Wrapper.HIDES_UNWRAP && method.getName().equals("unwrap")) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                                            Object result = Proxies.forward(target, method, arguments);
                        return kind == Wrapper.DECORATES_HANDLES && result instanceof RaftQueue
                                ? wrap(RaftQueue.class, result, kind)
                                : result;
                });
    }

    private void serve(Wrapper kind) {
        http = HttpAdapter.builder(wrap(RaftNode.class, node, kind))
                .address("localhost:0")
                .start();
    }

    private RawHttp.RawResponse request(String line, String body, String... headers) throws Exception {
        return RawHttp.once(
                http.address(),
                line + " HTTP/1.1",
                List.of(headers),
                body.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    }

    private RawHttp.RawResponse ackAsTaken() throws Exception {
        return request(
                "POST " + path + "/deliveries/" + jobs.lease().receipt() + "/ack", "", "Raftqueue-Outcome: taken");
    }

    @ParameterizedTest
    @CsvSource({"FORWARDS_ALL, 204, TAKEN", "HIDES_UNWRAP, 400, LEASED", "DECORATES_HANDLES, 400, LEASED"})
    void anUnprocessedJobIsNeverDone(Wrapper kind, int status, MessageOutcome.State state) throws Exception {
        serve(kind);
        jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
        long id = jobs.send("job");

        assertThat(ackAsTaken().status()).isEqualTo(status);
        assertThat(jobs.outcome(id).state()).isEqualTo(state);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {"{'maxMessages':7,'keepOutcomes':'1h'}", "{'maxMessages':7,'labels':{'team':'a'}}"})
    void aPublicSettingNeverChangesBehindTheWrapper(String body) throws Exception {
        serve(Wrapper.FORWARDS_ALL);
        jobs.send("job");

        request("PUT " + path, body);

        assertThat(node.queueStats(name).settings().maxMessages() == 7)
                .as("changed, after %s", calls)
                .isEqualTo(calls.contains("configureQueue"));
    }

    @ParameterizedTest
    @EnumSource
    void theWrapperInterceptsWhatThePublicApiCanExpress(Wrapper kind) throws Exception {
        serve(kind);
        assertThat(request("PUT " + path, "{'lease':'1h'}").status()).isEqualTo(201);
        assertThat(calls).contains("configureQueue");
        assertThat(request("POST " + path + "/messages", "1", "Idempotency-Key: k")
                        .status())
                .isEqualTo(201);
        assertThat(calls).contains(kind == Wrapper.DECORATES_HANDLES ? "sendAsync" : "queue");
        assertThat(ackAsTaken().status()).isEqualTo(204);
        assertThat(request("GET /metrics", "").text()).contains(name);
        assertThat(calls).containsOnlyOnce("unwrap");
    }

    @ParameterizedTest
    @EnumSource
    void theRestNeedsUnwrapAndOwnHandles(Wrapper kind) throws Exception {
        serve(kind);
        jobs.changeSettings(Map.of("timeToLive", "1h"));
        assertThat(List.of(
                        request("PUT " + path, "{'keepOutcomes':'1h'}"),
                        request("PUT " + path + "?extendWaiting=true", "{'timeToLive':'2h'}"),
                        request("POST " + path + "/redrives?all=true", ""),
                        request(
                                "POST " + path + "/messages",
                                "1",
                                "Raftqueue-Session: " + name,
                                "Raftqueue-Request: 1")))
                .allSatisfy(response -> {
                    if (kind == Wrapper.FORWARDS_ALL) {
                        assertThat(response.status()).as(response.text()).isLessThan(300);
                    } else {
                        assertThat(response.status()).isEqualTo(400);
                        assertThat(response.text()).contains("wrapper");
                    }
                });
    }

    @Test
    void aForwardingWrapperShowsAndResetsEverySetting() throws Exception {
        serve(Wrapper.FORWARDS_ALL);
        jobs.changeSettings(Map.of("keepOutcomes", "1h"));
        assertThat(request("GET " + path, "").text()).contains("keepOutcomes");
        assertThat(request("PUT " + path, "{'keepOutcomes':'0s'}").status()).isEqualTo(204);
        assertThat(InternalNode.of(node).outcomeStats(name)).isNull();
    }

    @Test
    void noProtocolBypassesTheWrapper() throws Exception {
        serve(Wrapper.FORWARDS_ALL);
        assertThat(request("POST /client", "").text()).contains("not-found", "bypass the wrapper");
        assertThat(request("POST /", "{}", "X-Amz-Target: AmazonSQS.ListQueues").status())
                .isEqualTo(405);
    }

    @Test
    void everyPublicMethodReachesTheWrapper() throws NoSuchMethodException {
        Class<?> adapter = InternalNode.of(wrap(RaftNode.class, node, Wrapper.FORWARDS_ALL))
                .getClass();
        for (Method method : RaftNode.class.getMethods()) {
            if (method.isDefault()) {
                assertThat(adapter.getMethod(method.getName(), method.getParameterTypes())
                                .isDefault())
                        .as("%s", method)
                        .isFalse();
            }
        }
    }
}
