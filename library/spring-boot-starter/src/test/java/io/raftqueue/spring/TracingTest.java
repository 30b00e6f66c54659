package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import brave.handler.MutableSpan;
import brave.handler.SpanHandler;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.RawHttp;
import io.raftqueue.spring.Applications.Everything;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** One trace covers an HTTP request, its listener, that listener's logged failure, and its sends by every API. */
class TracingTest extends StarterFixture {
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String RETRY_AT_ONCE = "raftqueue.queues.orders.retry-delay=0s";

    /** The logging context of each failure that a worker has logged. */
    private final BlockingQueue<Map<String, String>> failures = new LinkedBlockingQueue<>();

    static class Shipping {
        final BlockingQueue<TraceContext> spans = new LinkedBlockingQueue<>();

        @Autowired
        Tracer tracer;

        @Autowired
        QueueTemplate queues;

        @Autowired
        QueueProvider provider;

        @Autowired
        TransactionTemplate transactions;

        @QueueListener("orders")
        void ship(Delivery<String> order) {
            spans.add(tracer.currentSpan().context());
            if (order.deliveryCount() == 1) {
                throw new IllegalStateException("the carrier is down");
            }
            RaftQueue<String> mails = queues.queue("mails", String.class);
            queues.send("mails", "template");
            queues.sendAsync("mails", "template, async").join();
            queues.submit("mails", "template, submit", SendOptions.none());
            transactions.executeWithoutResult(status -> queues.sendOnCommit("mails", "outbox"));
            mails.send("queue");
            mails.sendAsync("queue, with a key", SendOptions.none().key("mail-" + order.id()))
                    .join();
            mails.sendAll(List.of("batch"));
            mails.asBlockingQueue().add("blocking queue");
            provider.sendAtomically(sends -> sends.send(mails, "atomic"));
            order.ack(sends -> sends.send(mails, "with the ack"));
        }
    }

    private ConfigurableApplicationContext start(String mode) {
        var application = applications.startEverything(Shipping.class, mode, RETRY_AT_ONCE);
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                failures.add(event.getMDCPropertyMap());
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.raftqueue.internal.node.worker.HandlerFailures");
        logger.addAppender(appender);
        applications.closeLater(() -> logger.detachAppender(appender));
        return application;
    }

    @Test
    void onANode() throws Exception {
        var application = start(Applications.TEMPORARY);
        assertOneTrace(application, serve(application.getBean(RaftNode.class)));
    }

    @Test
    @Tag("slow")
    void onAClient() throws Exception {
        HttpAdapter http = serve(temporaryNode());
        assertOneTrace(start("raftqueue.servers=" + http.address()), http);
    }

    private void assertOneTrace(ConfigurableApplicationContext application, HttpAdapter http) throws Exception {
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        BlockingQueue<TraceContext> spans = application.getBean(Shipping.class).spans;
        RaftQueue<String> mails = queues.queue("mails", String.class);
        RaftQueue<String> archive = queues.queue("archive", String.class);

        String trace = "traceparent: 00-" + TRACE + "-b7ad6b7169203331-01";
        RawHttp.assertStatus(201, RawHttp.once(http.address(), "POST /queues/orders/messages", "A-1", trace));

        TraceContext failed = spans.take();
        assertThat(List.of(failed, spans.take()))
                .extracting(TraceContext::traceId)
                .containsOnly(TRACE);
        assertThat(failures.take()).containsEntry("traceId", TRACE).containsEntry("spanId", failed.spanId());
        await().until(() -> mails.size() == 10);
        assertThat(mails.browse(10)).allSatisfy(TracingTest::assertInTrace);

        try (Worker unannotated = mails.subscribe(1, mail -> {
            mail.ack(sends -> sends.send(archive, mail.payload()));
            if (mail.payload().equals("outbox")) {
                throw new IllegalStateException("after the ack");
            }
        })) {
            assertThat(failures.take()).containsEntry("traceId", TRACE);
            await().until(() -> archive.size() == 10);
        }
        assertThat(archive.poll(10, Duration.ZERO)).allSatisfy(TracingTest::assertInTrace);

        // A message without a trace, such as the tick of a job, gets one from its listener.
        queues.queue("orders", String.class).send("A-2");
        String own = spans.take().traceId();
        assertThat(own).isNotEqualTo(TRACE);
        assertThat(failures.take()).containsEntry("traceId", own);
    }

    private static void assertInTrace(Message<String> message) {
        assertThat(message.headers().get("traceparent")).as(message.payload()).startsWith("00-" + TRACE);
    }

    @Test
    @Tag("slow")
    void theApplicationsOwnTracingIsKept(@TempDir Path directory) {
        RaftNode node = applications.closeLater(RaftNode.builder()
                .directory(directory)
                .standalone()
                .tracing(new Tracing(headers -> headers.put("baggage", "own=1"), headers -> () -> {}))
                .start());
        RaftQueue<String> mails = applications
                .start(List.of(Everything.class), Applications.singletons(Map.of("node", node)))
                .getBean(QueueTemplate.class)
                .queue("mails", String.class);
        mails.send("mail");
        assertThat(mails.peek().headers()).containsEntry("baggage", "own=1");
    }

    @Test
    @Tag("gate")
    void aWorkerContinuesTheWholeContextAndEachDeliveryHasOneSpan() throws Exception {
        BlockingQueue<String> consumerSpans = new LinkedBlockingQueue<>();
        var reporter = new SpanHandler() {
            @Override
            public boolean end(brave.propagation.TraceContext context, MutableSpan span, Cause cause) {
                if (cause == Cause.FINISHED && span.kind() == brave.Span.Kind.CONSUMER) {
                    consumerSpans.add(span.name());
                }
                return true;
            }
        };
        var application = applications.start(
                List.of(Invoicing.class, Everything.class),
                beans -> beans.registerBean(SpanHandler.class, () -> reporter),
                Applications.TEMPORARY,
                "management.tracing.baggage.remote-fields=tenant,tracestate"); // Brave keeps only listed fields
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        RaftQueue<String> orders = queues.queue("orders", String.class);
        orders.send(
                "A-1",
                SendOptions.none()
                        .header("traceparent", "00-" + TRACE + "-b7ad6b7169203331-01")
                        .header("tracestate", "vendor=7")
                        .header("baggage", "tenant=acme"));
        orders.send("A-2");

        try (Worker worker = orders.subscribe(1, order -> queues.send("invoices", order.payload()))) {
            BlockingQueue<Message<String>> invoices = application.getBean(Invoicing.class).received;
            Message<String> traced = invoices.take();
            assertInTrace(traced);
            assertThat(traced.headers())
                    .containsEntry("baggage", "tenant=acme")
                    .containsEntry("tracestate", "vendor=7");
            assertThat(invoices.take().headers()).doesNotContainKeys("baggage", "tracestate");
        }
        application.close();
        assertThat(consumerSpans).contains("invoices process").containsOnlyOnce("process");
    }

    static class Invoicing {
        final BlockingQueue<Message<String>> received = new LinkedBlockingQueue<>();

        @QueueListener("invoices")
        void invoice(Message<String> order) {
            received.add(order);
        }
    }
}
