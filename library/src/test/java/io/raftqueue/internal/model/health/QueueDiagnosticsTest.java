package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.monitoring.StatsHistory;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueDiagnosticsTest {
    @AutoClose
    private final InternalNode node = InternalNode.of(RaftNode.temporary());

    private QueueDiagnostics diagnostics = new QueueDiagnostics(node, System::nanoTime, Instant::now);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("gate")
    void importedDeadLettersAreCountedBeforeAnyoneAsks(boolean recreated) {
        var history = new StatsHistory(node);
        create("orders");
        if (recreated) {
            history.recordSample();
            node.deleteQueue("orders-dead").join();
        }
        importDeadLetter("orders");

        history.recordSample();

        // Asking would start the count, so wait until another queue has had two turns.
        create("later");
        for (long expected : new long[] {1, 2}) {
            importDeadLetter("later");
            await().atMost(Duration.ofSeconds(30)).until(() -> count("later") == expected);
        }
        assertThat(count("orders")).isEqualTo(1);
    }

    @Test
    void aRefusedTenantIsNamedUntilItIsPurged() {
        RaftQueue<String> orders = withTenantLimit("tenantMaxMessages", "2");

        assertThat(issuesAfterIdling(0))
                .containsExactly("orders refuses sends of tenant acme, which has reached tenantMaxMessages=2");

        orders.purgeTenant("acme");
        assertThat(issuesAfterIdling(0)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"tenantRateLimit, 1/h", "tenantMaxLeased, 1"})
    void aThrottledTenantIsNamedInsteadOfMissingConsumers(String setting, String value) {
        RaftQueue<String> orders = withTenantLimit(setting, value);
        assertThat(issuesAfterIdling(3_600_000)).containsExactly("No consumers on orders: 2 messages waiting");

        Delivery<String> first = orders.leaseAsync(Duration.ZERO).join();
        if (setting.equals("tenantRateLimit")) {
            first.ack();
        }

        assertThat(issuesAfterIdling(3_600_000))
                .containsExactly(
                        "orders is held back by " + setting + "=" + value + " for tenant acme: 1 message waiting");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJobIsStuckOnlyAMinuteAfterItsLastChangeOfProgress(boolean failedBefore) throws InterruptedException {
        RaftQueue<String> exports = node.queue("exports", String.class);
        exports.changeSettings(Map.of("lease", "1h"));
        exports.sendAll(
                List.of("January", "February"), payload -> SendOptions.none().group("acme"));
        if (failedBefore) {
            exports.lease().nack(Duration.ZERO, "no disk");
        }
        String receipt = exports.lease().receipt();
        var now = new AtomicLong();
        diagnostics = new QueueDiagnostics(node, now::get, Instant::now);
        List<Boolean> stuck = new ArrayList<>();

        for (String page : List.of("1", "2", "3", "3", "3", "4")) {
            var value = new EncodedMessage(
                    0, page.getBytes(StandardCharsets.UTF_8), "application/json", Map.of(), Instant.EPOCH, null);
            node.jobs(exports).storeProgress(receipt, value).join();
            diagnostics.examine(Runnable::run);
            stuck.add(diagnostics.of(node.queueStats("exports")).blocker() != null);
            now.addAndGet(Duration.ofSeconds(40).toNanos());
        }

        // The first value that is seen may be the checkpoint of the failed delivery.
        assertThat(stuck).containsExactly(failedBefore, false, false, false, true, false);
    }

    private RaftQueue<String> withTenantLimit(String setting, String value) {
        RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
        orders.changeSettings(Map.of(setting, value));
        orders.sendAll(List.of("a", "b"), payload -> SendOptions.none().tenant("acme"));
        return orders;
    }

    private List<String> issuesAfterIdling(long oldestAgeMillis) {
        diagnostics.examine(Runnable::run);
        QueueStats now = node.queueStats("orders");
        QueueStats aged = HealthIssuesTest.queue(
                "orders", now.depth(), now.leased(), now.blocked(), 0, oldestAgeMillis, now.settings());
        return HealthIssuesTest.issues(Duration.ofMillis(oldestAgeMillis), diagnostics.of(aged), aged).stream()
                .map(HealthIssue::description)
                .toList();
    }

    private void create(String source) {
        node.configureQueue(source + "-dead", settings -> settings).join();
        node.configureQueue(source, settings -> settings.deadLetterQueue(source + "-dead"))
                .join();
    }

    private void importDeadLetter(String source) {
        Map<String, String> headers = Map.of(":origin", source + " 1 1 " + source);
        node.queue(source + "-dead", PayloadCodec.raw())
                .send(new EncodedMessage(0, new byte[1], "text/plain", headers, Instant.EPOCH, null));
    }

    private long count(String source) {
        return node.countMoved(node.queueStats(source));
    }

    @ParameterizedTest
    @CsvSource({
        "1, 0, tenantMaxLeased=1",
        "0, 1/h, tenantRateLimit=1/h",
        "2, 1/h, tenantRateLimit=1/h",
        "1, 1/h, tenantMaxLeased=1 or tenantRateLimit=1/h"
    })
    void theLimitOfMessagesWithoutATenantIsNamed(String maxLeased, String rate, String expected) {
        RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
        orders.changeSettings(Map.of("tenantMaxLeased", maxLeased, "tenantRateLimit", rate));
        orders.sendAll(List.of("a", "b"));
        orders.leaseAsync(Duration.ZERO).join();
        diagnostics.examine(Runnable::run);

        assertThat(diagnostics.of(node.queueStats("orders")).tenants())
                .isEqualTo(new TenantLimits(List.of(), expected, true));
    }

    @Test
    void aTenantIsBlamedForTheHeapOnlyWhileItsQueueHasRoom() {
        withTenantLimit("tenantMaxMessages", "9");
        ReplicatedQueueStats queue = node.replicatedStats("orders");
        List<TenantStats> largest = List.of(new TenantStats("acme", 2, 0, 0, 0, 1, TenantStats.AT_HEAP_LIMIT));

        assertThat(TenantLimits.of(queue, largest, false).refused().get(0).description())
                .contains("acme", "heap");
        assertThat(TenantLimits.of(queue, largest, true)).isEqualTo(TenantLimits.NONE);
    }

    @Test
    void aBlockingSubscriberIsReportedAheadOfManyThatDrop() {
        for (int i = 0; i < 7; i++) {
            RaftQueue<String> subscriber = node.queue("s" + i, PayloadCodec.string());
            subscriber.changeSettings(Map.of("maxMessages", "1"));
            node.queue("t", PayloadCodec.string())
                    .addSubscription(Subscription.of(subscriber.name()).dropWhenFull(i < 6));
        }
        node.queue("t", PayloadCodec.string()).send("fills all");

        List<HealthIssue> issues = TopicHealth.of(node, node.queues()).issues(queue -> QueueUsage.NONE);
        assertThat(issues)
                .map(HealthIssue::kind)
                .hasSize(6)
                .startsWith("subscriber-blocks", "subscriber-drops")
                .endsWith("more-subscribers");
        assertThat(issues.get(5).description()).endsWith(": 2");
    }
}
