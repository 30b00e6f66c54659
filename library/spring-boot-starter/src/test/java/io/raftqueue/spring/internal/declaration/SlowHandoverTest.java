package io.raftqueue.spring.internal.declaration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.Threads;
import io.raftqueue.spring.StarterFixture;
import io.raftqueue.testing.TestClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.support.GenericApplicationContext;

/** The handover of an application that has many listeners, and reaches its cluster over a slow link. */
@Tag("slow")
class SlowHandoverTest extends StarterFixture {
    private static final int LISTENERS = 20;
    private static final String OLD_FILTER = "type=paid,refunded";
    private static final String NEW_FILTER = "type=paid,shipped";

    private final RaftNode node = temporaryNode();
    private final HttpAdapter http = serve(node);
    private final FaultProxy link = applications.closeLater(new FaultProxy(http.address()));
    private final RaftQueueClient client = applications.closeLater(
            RaftQueueClient.builder().to("http://" + link.address()).open());

    /** Starts an instance that compares only when the test says so. */
    private static QueueConfigurer startIdle(QueueProvider provider, String filter) {
        QueueConfigurer instance = start(provider, filter);
        instance.stopComparing();
        return instance;
    }

    private static QueueConfigurer start(QueueProvider provider, String filter) {
        var instance = new QueueConfigurer(provider, Map.of());
        var context = new GenericApplicationContext();
        instance.setApplicationContext(context);
        instance.subscribe(
                IntStream.range(0, LISTENERS)
                        .mapToObj(i -> new ListenerSubscription(
                                "Billing.bill" + i,
                                "orders-" + i,
                                Subscription.of("billing-" + i).filter(List.of(filter))))
                        .toList(),
                Duration.ofMinutes(1));
        instance.onApplicationEvent(new ContextRefreshedEvent(context));
        instance.onReady();
        return instance;
    }

    private List<String> filters() {
        return IntStream.range(0, LISTENERS)
                .mapToObj(i -> node.queue("orders-" + i, PayloadCodec.raw()).subscriptions())
                .map(subscriptions ->
                        subscriptions.get(0).subscription().filter().get(0))
                .toList();
    }

    private void assertFiltersGoBack(QueueConfigurer canary, QueueConfigurer old) {
        canary.destroy();
        client.close();
        TestClock.of(node).advance(Duration.ofMinutes(1));
        old.compare();

        assertThat(filters()).containsOnly(OLD_FILTER);
    }

    @Test
    void everyFilterGoesBack() {
        QueueConfigurer old = startIdle(node, OLD_FILTER);
        QueueConfigurer canary = startIdle(client, NEW_FILTER);
        link.delay(Duration.ofMillis(60));

        assertFiltersGoBack(canary, old);
    }

    @Test
    void aStopDuringAComparisonLosesNoFilter() {
        QueueConfigurer old = startIdle(node, OLD_FILTER);
        QueueConfigurer canary = start(client, NEW_FILTER);
        var requests = new AtomicInteger();
        link.delay(Duration.ofMillis(100)).faults(request -> {
            requests.incrementAndGet();
            return FaultProxy.Fault.NONE;
        });
        await("the periodic comparison").until(() -> requests.get() > 3);

        assertFiltersGoBack(canary, old);
    }

    /** A sibling on the same link needs as long as the stopping instance to get to its last note. */
    @Test
    void theClaimTimeCoversASlowComparison() {
        QueueConfigurer old = startIdle(node, OLD_FILTER);
        QueueConfigurer stopping = startIdle(client, NEW_FILTER);
        link.delay(Duration.ofMillis(200));
        long start = System.nanoTime();
        stopping.compare();
        Duration period = Duration.ofNanos(System.nanoTime() - start).plusSeconds(5);
        link.delay(Duration.ZERO);

        stopping.destroy();

        TestClock.of(node).advance(period);
        old.compare();
        assertThat(filters()).allMatch(filter -> filter.contains("shipped"));
    }

    @Test
    void aSilentClusterDoesNotHoldUpTheShutdown() {
        startIdle(node, OLD_FILTER);
        QueueConfigurer canary = startIdle(client, NEW_FILTER);
        link.freeze();

        assertThat(CompletableFuture.runAsync(canary::destroy, Threads::startDaemon))
                .succeedsWithin(Duration.ofSeconds(15));
        link.thaw();
    }
}
