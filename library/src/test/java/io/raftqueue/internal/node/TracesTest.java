package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.raftqueue.KeyReusedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a send's trace context propagates with its message, using a real tracer. */
@Timeout(60)
class TracesTest extends SingleNodeTestBase {
    private static final String ONE = "0af7651916cd43dd8448eb211c80319c";
    private static final String OTHER = "1af7651916cd43dd8448eb211c80319c";
    private static final String NONE = "0".repeat(32);
    private static final TextMapGetter<Map<String, String>> GETTER = Map::get;

    @BeforeEach
    @SuppressWarnings("MustBeClosedChecker") // the worker closes it
    void trace() {
        var w3c = W3CTraceContextPropagator.getInstance();
        fixture.node.tracing(new Tracing(
                headers -> w3c.inject(Context.current(), headers, Map::put),
                headers -> w3c.extract(Context.root(), headers, GETTER).makeCurrent()));
    }

    /** Runs the work in the given trace. */
    private static void inTrace(String trace, Runnable work) {
        var span = SpanContext.create(trace, "b7ad6b7169203331", TraceFlags.getSampled(), TraceState.getDefault());
        try (Scope scope = Span.wrap(span).makeCurrent()) {
            assertThat(scope).isNotNull();
            work.run();
        }
    }

    private static String current() {
        return Span.current().getSpanContext().getTraceId();
    }

    @Test
    void handlerAndItsSendsContinueTheTrace() throws Exception {
        RaftQueue<String> mails = fixture.node.queue("mails", PayloadCodec.string());
        List<String> traces = new CopyOnWriteArrayList<>();
        try (Worker worker = queue.subscribe(1, delivery -> {
            traces.add(current());
            if (delivery.payload().equals("a")) {
                delivery.ack(sends -> sends.send(mails, "shipped"));
            }
        })) {
            inTrace(ONE, () -> queue.send("a"));
            queue.send("without");
            await().until(() -> traces.size() == 2 && worker.running() == 0);
        }
        assertThat(traces).containsExactly(ONE, NONE);
        assertThat(mails.poll(1, Duration.ofSeconds(9)).get(0).headers())
                .containsEntry("traceparent", "00-" + ONE + "-b7ad6b7169203331-01");
    }

    @Test
    void aFailureIsReportedInTheTraceOfItsMessage() {
        List<String> traces = new CopyOnWriteArrayList<>();
        WorkerOptions options = WorkerOptions.of(1)
                .backoff((deliveries, cause) -> {
                    traces.add("backoff " + current());
                    return Duration.ofHours(1);
                })
                .onFailure(failure -> traces.add("report " + current()));
        inTrace(ONE, () -> queue.send("a"));
        queue.send("without");
        try (Worker worker = queue.subscribe(options, delivery -> {
            throw new IllegalStateException("declined");
        })) {
            await().until(() -> traces.size() == 4 && worker.running() == 0);
        }
        assertThat(traces).containsExactly("backoff " + ONE, "report " + ONE, "backoff " + NONE, "report " + NONE);
    }

    @Test
    void theFailureOfABatchIsReportedInTheTraceOfEachMessage() {
        List<String> traces = new CopyOnWriteArrayList<>();
        WorkerOptions options = WorkerOptions.of(1)
                .backoff((deliveries, cause) -> Duration.ofHours(1))
                .onFailure(failure -> traces.add(current()));
        inTrace(ONE, () -> queue.send("a"));
        queue.send("without");
        inTrace(OTHER, () -> queue.send("b"));
        try (Worker worker = queue.subscribe(options, 3, Duration.ofMinutes(1), batch -> {
            throw new IllegalStateException("declined");
        })) {
            await().until(() -> traces.size() == 3 && worker.running() == 0);
        }
        assertThat(traces).containsExactly(ONE, NONE, OTHER);
    }

    @Test
    void aMessageWithoutRoomForItsTraceIsSentWithoutIt() {
        String filling = "x".repeat(MessageBody.MAX_METADATA_LENGTH - 50);
        inTrace(ONE, () -> queue.send("a", SendOptions.none().header("large", filling)));
        assertThat(queue.peek().headers()).containsOnlyKeys("large");
    }

    @Test
    void aRetryWithAKeyMayHaveAnotherTrace() {
        SendOptions keyed = SendOptions.none().key("order-17");
        List<Long> ids = new CopyOnWriteArrayList<>();
        inTrace(ONE, () -> ids.add(queue.send("a", keyed)));
        inTrace(OTHER, () -> ids.add(queue.send("a", keyed)));
        assertThat(ids).hasSize(2).containsOnly(ids.get(0));
        assertThatThrownBy(() -> queue.send("a", keyed.header("source", "shop")))
                .isInstanceOf(KeyReusedException.class);
    }

    /** Members of an earlier release treat a retry with a different header as a different message. */
    @Test
    void messagesWithKeysHaveNoTraceUntilAllMembersKnowTraces() {
        replica.formatLevel(CommandCodec.LEVEL_5);
        inTrace(ONE, () -> {
            queue.send("a", SendOptions.none().key("order-17"));
            queue.send("b");
        });
        assertThat(queue.browse(2))
                .extracting(message -> message.headers().size())
                .containsExactly(0, 1);
    }

    /** As with {@code headers.put("tracestate", request.getHeader("tracestate"))}. */
    @Test
    void aHeaderWithoutValueIsLeftOut() {
        fixture.node.tracing(new Tracing(headers -> headers.put("tracestate", null), headers -> () -> {}));
        queue.send("a");
        assertThat(queue.browse(1).get(0).headers()).isEmpty();
    }

    @Test
    void aTracerThatFailsStopsNothing() {
        fixture.node.tracing(new Tracing(
                headers -> {
                    throw new IllegalStateException("no tracer");
                },
                headers -> {
                    throw new StackOverflowError();
                }));
        List<String> handled = new CopyOnWriteArrayList<>();
        try (LoggedLines lines = new LoggedLines(Traces.class);
                Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()))) {
            queue.send("a");
            queue.send("b", SendOptions.none().header("traceparent", "00-" + ONE + "-b7ad6b7169203331-01"));
            await().until(() -> handled.size() == 2 && worker.running() == 0);
            assertThat(lines.drain()).first().asString().contains("without its trace", "no tracer");
        }
    }
}
