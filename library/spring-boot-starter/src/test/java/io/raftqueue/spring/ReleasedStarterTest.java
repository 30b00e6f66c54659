package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.TenantStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.released.PublicApi;
import io.raftqueue.released.Releases;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.spring.internal.schedule.JobTimer;
import io.raftqueue.spring.internal.schedule.Schedule;
import io.raftqueue.spring.internal.schedule.TimerStep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.jdbc.core.JdbcTemplate;

/** An application written for the starter of a release keeps its code, its properties, its outbox and its jobs. */
public class ReleasedStarterTest extends StarterFixture {
    private static final Path RECORDED = Path.of("../src/test/resources/released");

    /** The release sent the ticks up to 09:00:25 and, after an outage, those of the minute before 10:00:25. It ran one. */
    private static final List<Instant> WAITING_TICKS =
            ticks("09:00:20", "09:59:30", "09:59:40", "09:59:50", "10:00:00", "10:00:10", "10:00:20");

    @TempDir
    private Path directory;

    public static List<String> recorded(String release, String name) throws IOException {
        return Files.readAllLines(RECORDED.resolve(release + "-" + name));
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void releasedApiIsUnchanged(String release) throws Exception {
        List<String> released = recorded(release, "starter-api.txt");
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

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void releasedPropertiesKeepTheirTypesAndDefaults(String release) throws IOException {
        assertThat(StarterRecorder.properties()).containsAll(recorded(release, "starter-properties.txt"));
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void releasedQueuePropertiesSetTheSameValues(String release) throws IOException {
        List<String> properties = new ArrayList<>(recorded(release, "starter-queues.properties"));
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
        if (properties.contains("raftqueue.queues.steps.pipelined-receives=true")) {
            await().ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(queues.queue("steps", String.class).settings())
                                    .containsEntry("pipelinedReceives", "true"));
        }
        if (Releases.since("c93a9305").contains(release)) {
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(
                                    queues.queue("shared", String.class).settings())
                            .containsEntry("tenantMaxLeased", "4")
                            .containsEntry("tenantRateLimit", "10/s")
                            .containsEntry("tenantMaxMessages", "1000")
                            .containsEntry("fairReceives", "true")
                            .containsEntry("keepOutcomes", "1h"));
        }
    }

    /** The script is H2's dump of the table that the release created and filled. */
    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void rowsThatTheReleaseLeftInItsOutboxAreRelayed(String release) throws Exception {
        DataSource database = StarterRecorder.newDatabase(applications);
        new JdbcTemplate(database).execute(String.join("\n", recorded(release, "outbox.sql")));

        assertRecordedRowsAreRelayed(release, applications, database);
    }

    public static void assertRecordedRowsAreRelayed(String release, Applications applications, DataSource database)
            throws Exception {
        boolean hasTenants = Releases.since("c93a9305").contains(release);
        var jdbc = new JdbcTemplate(database);
        assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM raftqueue_outbox", Integer.class))
                .isEqualTo(hasTenants ? 12 : 11);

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
        if (hasTenants) {
            assertThat(queues.queue("shared", PayloadCodec.string()).tenants(10))
                    .extracting(TenantStatus::name)
                    .containsExactly("acme");
        }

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

    @ParameterizedTest
    @ReleasesSince("2b81866c")
    @Tag("gate")
    void aRunningInstanceTakesOverFromTheNotesOfTheRelease(String release) throws IOException {
        RaftNode node = temporaryNode();
        StarterRecorder.startSubscriber(applications, node, "type=paid", "5m");
        RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
        RaftQueue<String> billing = node.queue("billing", PayloadCodec.string());
        orders.addSubscription(Subscription.of("billing").filter(List.of(StarterRecorder.CANARY_FILTER)));
        billing.changeSettings(Map.of("lease", StarterRecorder.CANARY_LEASE));

        for (String line : recorded(release, "handover.tsv")) {
            String[] note = line.split("\t");
            if (note[1].endsWith(" may be claimed")) {
                continue; // this marker has expired when its note becomes ready
            }
            node.queue("billing.handover", PayloadCodec.string())
                    .send(note[1], SendOptions.none().name(note[0]).timeToLive(Duration.ofMinutes(20)));
        }

        await().untilAsserted(() -> {
            assertThat(orders.subscriptions().get(0).subscription().filter()).containsExactly("type=paid");
            assertThat(billing.settings()).containsEntry("lease", "5m");
        });
    }

    private static List<Instant> ticks(String... times) {
        return Stream.of(times).map(StarterRecorder::at).toList();
    }

    private RaftNode openRecordedJob(String release) throws Exception {
        try (var in = new ZipInputStream(Files.newInputStream(RECORDED.resolve(release + "-timer.zip")))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                Files.copy(in, directory.resolve(entry.getName()));
            }
        }
        return applications.closeLater(StarterRecorder.startNode(directory));
    }

    private static List<Instant> takeRuns(RaftNode node) throws InterruptedException {
        RaftQueue<Instant> runs = node.queue(StarterRecorder.JOB, JobTimer.TICKS);
        List<Instant> ticks = new ArrayList<>();
        for (Instant tick = runs.poll(); tick != null; tick = runs.poll()) {
            ticks.add(tick);
        }
        return ticks;
    }

    @ParameterizedTest
    @ReleasesSince("2b8e069f")
    void aRecordedTimerContinuesWithoutALostOrRepeatedTick(String release) throws Exception {
        RaftNode node = openRecordedJob(release);
        assertThat(node.queue("invoices.timer", PayloadCodec.string())
                        .inspect(EnumSet.allOf(MessageState.class), 0, 10))
                .as("the schedules that the instances announced")
                .filteredOn(status -> status.message().name().startsWith("instance-"))
                .extracting(status -> Schedule.parse(status.message().payload()).next(StarterRecorder.at("10:00:25")))
                .containsOnly(StarterRecorder.at("10:00:30"));

        StarterRecorder.step(node, "10:00:26");
        assertThat(takeRuns(node)).isEqualTo(WAITING_TICKS);

        StarterRecorder.step(node, "10:00:55");
        assertThat(takeRuns(node)).isEqualTo(ticks("10:00:30", "10:00:40", "10:00:50"));

        StarterRecorder.step(node, "09:00:45");
        assertThat(takeRuns(node))
                .as("if the outage was a clock that jumped, the corrected clock goes on with the skipped ticks")
                .isEqualTo(ticks("09:00:30", "09:00:40"));
    }

    static class Billing {
        final BlockingQueue<Instant> runs = new LinkedBlockingQueue<>();

        @QueueScheduled(value = StarterRecorder.JOB, cron = StarterRecorder.CRON, zone = StarterRecorder.ZONE)
        void bill(Instant tick) {
            runs.add(tick);
        }
    }

    @ParameterizedTest
    @ReleasesSince("2b8e069f")
    void anApplicationRunsTheRecordedTicksAndTakesOverTheTimer(String release) throws Exception {
        RaftNode node = openRecordedJob(release);
        Instant started = Instant.now();

        BlockingQueue<Instant> runs = applications.startOn(node, Billing.class).getBean(Billing.class).runs;

        for (Instant tick : WAITING_TICKS) {
            assertThat(runs.take()).isEqualTo(tick);
        }
        Instant madeUp = runs.take();
        assertThat(madeUp).as("the first tick of the last minute").isAfter(started.minus(TimerStep.CATCH_UP));
        assertThat(runs.take()).isEqualTo(madeUp.plusSeconds(10));
    }
}
