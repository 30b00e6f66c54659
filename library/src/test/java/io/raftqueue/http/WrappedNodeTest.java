package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.simulation.Proxies;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The HTTP adapter on an application's wrapper of a real node. */
class WrappedNodeTest extends ServedNodeFixture {
    private final RaftQueue<String> jobs = node.queue(name, PayloadCodec.string());
    private final List<String> calls = new CopyOnWriteArrayList<>();

    @AutoClose
    private HttpAdapter wrapped;

    enum Wrapper {
        FORWARDS_ALL,
        HIDES_UNWRAP,
        DECORATES_HANDLES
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
        wrapped = Loopback.serve(wrap(RaftNode.class, node, kind));
    }

    private RawHttp.RawResponse throughWrapper(String line, String body, String... headers) throws Exception {
        return RawHttp.once(wrapped.address(), line, body.replace('\'', '"'), headers);
    }

    private RawHttp.RawResponse ackAsTaken() throws Exception {
        return throughWrapper(
                "POST " + path + "/deliveries/" + jobs.lease().receipt() + "/ack", "", "Raftqueue-Outcome: taken");
    }

    @ParameterizedTest
    @CsvSource({"FORWARDS_ALL, 204, TAKEN", "HIDES_UNWRAP, 400, LEASED", "DECORATES_HANDLES, 400, LEASED"})
    void anUnprocessedJobIsNeverDone(Wrapper kind, int status, MessageOutcome.State state) throws Exception {
        serve(kind);
        jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
        long id = jobs.send("job");

        assertStatus(status, ackAsTaken());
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

        throughWrapper("PUT " + path, body);

        assertThat(node.queueStats(name).settings().maxMessages() == 7)
                .as("changed, after %s", calls)
                .isEqualTo(calls.contains("configureQueue"));
    }

    @ParameterizedTest
    @EnumSource
    void theWrapperInterceptsWhatThePublicApiCanExpress(Wrapper kind) throws Exception {
        serve(kind);
        assertStatus(201, throughWrapper("PUT " + path, "{'lease':'1h'}"));
        assertThat(calls).contains("configureQueue");
        assertStatus(201, throughWrapper("POST " + path + "/messages", "1", "Idempotency-Key: k"));
        assertThat(calls).contains(kind == Wrapper.DECORATES_HANDLES ? "sendAsync" : "queue");
        assertStatus(204, ackAsTaken());
        assertThat(throughWrapper("GET /metrics", "").text()).contains(name);
        assertThat(calls).containsOnlyOnce("unwrap");
    }

    @ParameterizedTest
    @EnumSource
    void theRestNeedsUnwrapAndOwnHandles(Wrapper kind) throws Exception {
        serve(kind);
        jobs.changeSettings(Map.of("timeToLive", "1h"));
        assertThat(List.of(
                        throughWrapper("PUT " + path, "{'keepOutcomes':'1h'}"),
                        throughWrapper("PUT " + path + "?extendWaiting=true", "{'timeToLive':'2h'}"),
                        throughWrapper("POST " + path + "/redrives?all=true", ""),
                        throughWrapper(
                                "POST " + path + "/messages",
                                "1",
                                "Raftqueue-Session: " + name,
                                "Raftqueue-Request: 1")))
                .allSatisfy(response -> {
                    if (kind == Wrapper.FORWARDS_ALL) {
                        assertThat(response.status()).as(response.text()).isLessThan(300);
                    } else {
                        assertStatus(400, response, "wrapper");
                    }
                });
    }

    @Test
    void aForwardingWrapperShowsAndResetsEverySetting() throws Exception {
        serve(Wrapper.FORWARDS_ALL);
        jobs.changeSettings(Map.of("keepOutcomes", "1h"));
        assertThat(throughWrapper("GET " + path, "").text()).contains("keepOutcomes");
        assertStatus(204, throughWrapper("PUT " + path, "{'keepOutcomes':'0s'}"));
        assertThat(InternalNode.of(node).outcomeStats(name)).isNull();
    }

    @Test
    void noProtocolBypassesTheWrapper() throws Exception {
        serve(Wrapper.FORWARDS_ALL);
        assertThat(throughWrapper("POST /client", "").text()).contains("not-found", "bypass the wrapper");
        assertStatus(405, throughWrapper("POST /", "{}", "X-Amz-Target: AmazonSQS.ListQueues"));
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
