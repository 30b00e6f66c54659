package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.model.command.Subscriber;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** {@code sendOnCommit} to a topic whose subscribers refuse messages. The publisher is a client. */
class TopicOutboxTest extends StarterFixture {
    private static final SendOptions ORDERED = SendOptions.none().group("customer");

    private final RaftNode node = temporaryNode();
    private final HikariDataSource dataSource = applications.closeLater(new HikariDataSource());
    private ConfigurableApplicationContext publisher;
    private QueueTemplate queues;

    @BeforeEach
    void start() {
        queue("orders").convertToTopic(List.of(Subscription.of("billing"), Subscription.of("email")));
        dataSource.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        HttpAdapter http = serve(node);
        publisher = applications.startWith(
                Map.of("dataSource", dataSource),
                "raftqueue.servers=" + http.address(),
                "raftqueue.outbox.poll-interval=200ms",
                "raftqueue.outbox.batch-size=1000");
        queues = publisher.getBean(QueueTemplate.class);
    }

    private RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    private List<String> payloads(String queue) {
        return queue(queue).browse(1_000).stream().map(Message::payload).toList();
    }

    private void commit(Runnable work) {
        new TransactionTemplate(new JdbcTransactionManager(dataSource)).executeWithoutResult(status -> work.run());
    }

    private List<String> errorsOfRows() {
        return new JdbcTemplate(dataSource).queryForList("SELECT error FROM raftqueue_outbox", String.class);
    }

    private QueueHealth.Report health() {
        return publisher.getBean(QueueHealth.class).check(publisher.getBean(Outbox.class));
    }

    private void awaitWaiting(String reason) {
        await().untilAsserted(() ->
                assertThat(health().details().get("outboxWaiting")).asString().contains("orders=", reason));
    }

    @Test
    void aFullSubscriberDelaysOnlyItsTopicAndIsNamed() {
        queue("billing").changeSettings(Map.of("maxMessages", "2"));
        List<String> events = List.of("1", "2", "3", "4", "5");
        commit(() -> events.forEach(event -> queues.sendOnCommit("orders", event, ORDERED)));

        awaitWaiting("subscriber billing of topic orders is full");
        commit(() -> queues.sendOnCommit("other", "passes"));
        await().until(() -> queue("other").size() == 1);
        assertThat(payloads("email")).containsExactly("1", "2");
        assertThat(health().status()).isEqualTo(QueueHealth.Status.UP);
        await().until(() -> warnings.lines.stream().anyMatch(line -> line.contains("subscriber billing")));

        queue("billing").changeSettings(Map.of("maxMessages", "0"));
        await().until(() -> errorsOfRows().isEmpty());
        assertThat(List.of(payloads("billing"), payloads("email"))).containsOnly(events);
        await().until(() -> health().details().isEmpty());
    }

    @Test
    void rowsThatAreGoneAreNoLongerReported() {
        queue("billing").changeSettings(Map.of("maxBytes", "1"));
        commit(() -> queues.sendOnCommit("orders", "does not fit"));
        awaitWaiting("subscriber billing");

        await().ignoreExceptions().until(() -> new JdbcTemplate(dataSource).update("DELETE FROM raftqueue_outbox") > 0);

        await().until(() -> health().details().isEmpty());
    }

    @Test
    void aRowThatIsTooLargeForASubscriberIsParkedForAll() {
        queue("billing").changeSettings(Map.of("maxMessageBytes", "1024"));
        String large = "x".repeat(2_000);
        commit(() -> List.of("1", large, "3").forEach(event -> queues.sendOnCommit("orders", event)));

        await().untilAsserted(() -> assertThat(errorsOfRows())
                .singleElement()
                .asString()
                .contains("subscriber billing of topic orders", "maxMessageBytes"));
        assertThat(List.of(payloads("billing"), payloads("email"))).containsOnly(List.of("1", "3"));

        queue("billing").changeSettings(Map.of("maxMessageBytes", "4096"));
        new JdbcTemplate(dataSource).update("UPDATE raftqueue_outbox SET error = NULL");
        await().until(() -> errorsOfRows().isEmpty());
        assertThat(List.of(payloads("billing"), payloads("email"))).containsOnly(List.of("1", "3", large));
    }

    @Test
    void aTenantThatASubscriberRefusesHoldsUpNoOther() {
        assertOthersPass(SendOptions.none().tenant("large"), "is full for tenant large");
    }

    @Test
    void neitherDoTheRowsWithoutATenant() {
        assertOthersPass(SendOptions.none(), "tenantMaxMessages");
    }

    private void assertOthersPass(SendOptions refused, String reason) {
        queue("billing").changeSettings(Map.of("tenantMaxMessages", "1"));
        commit(() -> {
            List.of("1", "2", "3").forEach(event -> queues.sendOnCommit("orders", event, refused));
            queues.sendOnCommit("orders", "small", SendOptions.none().tenant("small"));
        });

        await().untilAsserted(() -> assertThat(payloads("email")).containsExactly("1", "small"));
        awaitWaiting(reason);

        queue("billing").changeSettings(Map.of("tenantMaxMessages", "0"));
        await().until(() -> errorsOfRows().isEmpty());
        assertThat(payloads("email")).containsExactly("1", "small", "2", "3");
        await().until(() -> health().details().isEmpty());
    }

    @Test
    @Tag("slow")
    void theLargestBatchReachesTheMostSubscribers() {
        List<Subscription> all = IntStream.range(0, Subscriber.MAX_SUBSCRIBERS)
                .mapToObj(i -> Subscription.of("service" + i))
                .toList();
        queue("events").convertToTopic(all);

        commit(() -> IntStream.range(0, 1_001).forEach(i -> queues.sendOnCommit("events", "event " + i)));

        await().until(() -> errorsOfRows().isEmpty());
        assertThat(queue("events").subscriptions())
                .hasSameSizeAs(all)
                .allSatisfy(status -> assertThat(status.backlog()).isEqualTo(1_001));
    }
}
