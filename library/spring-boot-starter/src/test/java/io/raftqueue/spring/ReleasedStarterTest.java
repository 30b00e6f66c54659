package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.released.PublicApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedSet;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.core.JdbcTemplate;

/** An application written for the starter of release 740f17c7 keeps its code, its properties and its outbox. */
class ReleasedStarterTest {
    private static final Path RECORDED = Path.of("../src/test/resources/released");

    @RegisterExtension
    final Applications applications = new Applications();

    private static List<String> recorded(String name) throws IOException {
        return Files.readAllLines(RECORDED.resolve("740f17c7-" + name));
    }

    @Test
    void releasedApiIsUnchanged() throws Exception {
        List<String> released = recorded("starter-api.txt");
        SortedSet<String> current = PublicApi.ofModule(QueueTemplate.class);

        assertThat(PublicApi.missing(released, current))
                .as("API that is missing: restore it, deprecated if it has a successor")
                .isEmpty();
        assertThat(PublicApi.newAbstractMethods(released, current))
                .as("abstract methods that were added: give them a default")
                .isEmpty();
        assertThat(PublicApi.changedRecords(released, current))
                .as("records that changed")
                .isEmpty();
    }

    @Test
    void releasedPropertiesKeepTheirTypesAndDefaults() throws IOException {
        assertThat(StarterRecorder.properties()).containsAll(recorded("starter-properties.txt"));
    }

    @Test
    void releasedQueuePropertiesSetTheSameValues() throws IOException {
        List<String> properties = new ArrayList<>(recorded("starter-queues.properties"));
        properties.add(Applications.TEMPORARY);

        QueueProvider queues =
                applications.start(properties.toArray(String[]::new)).getBean(QueueProvider.class);

        QueueSettings expected = QueueSettings.DEFAULTS
                .maxMessages(1_000)
                .maxBytes(2 << 20)
                .maxDeliveries(5)
                .lease(Duration.ofMinutes(2))
                .retryDelay(Duration.ofMillis(500))
                .maxRetryDelay(Duration.ofMinutes(10))
                .delay(Duration.ofSeconds(3))
                .timeToLive(Duration.ofDays(2))
                .keepExpired(true)
                .deduplicationWindow(Duration.ofHours(1))
                .paused(true)
                .rateLimit(new RateLimit(10, Duration.ofSeconds(1)))
                .maxLeased(8)
                .deadLetterQueue("orders-dead")
                .maxMessageBytes(64 << 10);
        await().untilAsserted(() -> assertThat(queues.queues())
                .filteredOn(queue -> queue.name().equals("orders"))
                .singleElement()
                .satisfies(orders -> assertThat(orders.settings()).isEqualTo(expected)));
    }

    /** The script is H2's dump of the table that the release created and filled. */
    @Test
    void rowsThatTheReleaseLeftInItsOutboxAreRelayed() throws Exception {
        DataSource database = StarterRecorder.newDatabase(applications);
        var jdbc = new JdbcTemplate(database);
        jdbc.execute(String.join("\n", recorded("outbox.sql")));
        assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM raftqueue_outbox", Integer.class))
                .isEqualTo(11);

        QueueProvider queues = StarterRecorder.start(applications, database, "raftqueue.outbox.poll-interval=50ms")
                .getBean(QueueProvider.class);

        await().untilAsserted(() -> assertThat(jdbc.queryForList("SELECT queue FROM raftqueue_outbox", String.class))
                .as("only the row that the release parked stays")
                .containsExactly("small"));
        List<Message<String>> orders =
                queues.queue("orders", PayloadCodec.string()).browse(10);
        assertThat(orders).extracting(Message::payload).containsExactly("{\"id\":\"A-1\"}", "second");
        assertThat(orders).extracting(Message::group).containsExactly("c42", "c42");
        assertThat(orders.get(0).key()).isEqualTo("order-1");
        assertThat(orders.get(0).headers())
                .containsEntry("tenant", "Zoë")
                .containsEntry(QueueTemplate.OUTBOX_ID, "order-1");
        assertThat(queues.queue("images", PayloadCodec.bytes()).poll()).containsExactly(0, -1, 2);

        RaftQueue<String> jobs = queues.queue("jobs", PayloadCodec.string());
        assertThat(jobs.poll(10, Duration.ZERO))
                .extracting(Message::payload)
                .containsExactly("urgent", "bulk", "overdue");

        RaftQueue<String> reminders = queues.queue("reminders", PayloadCodec.string());
        assertThat(reminders.inspect(EnumSet.of(MessageState.DELAYED), 0, 10))
                .extracting(status -> status.message().payload())
                .containsExactly("moved");
        assertThat(reminders.find("r-17").message().payload()).isEqualTo("moved");
        assertThat(reminders.poll()).isNull();

        await().untilAsserted(() -> assertThat(queues.queues())
                .filteredOn(queue -> queue.name().equals("expiring"))
                .extracting(QueueStats::expired)
                .containsExactly(1L));
    }
}
