package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.Backoff;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.simulation.Postgres;
import io.raftqueue.spring.Applications.StarterOnly;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A checkpoint is never ahead of what the job's transactions have committed. */
class TransactionalProgressTest extends StarterFixture {
    private static final int ROWS = 200;

    private static QueueTemplate queues;

    @AutoClose
    private static ConfigurableApplicationContext shared;

    private final TransactionTemplate transaction = onNewDatabase();
    private RaftQueue<String> jobs;
    private Delivery<String> job;

    @BeforeAll
    static void start() {
        shared = new Applications().start(Applications.TEMPORARY);
        queues = shared.getBean(QueueTemplate.class);
    }

    @BeforeEach
    void lease() throws InterruptedException {
        jobs = queues.queue("jobs-" + UUID.randomUUID(), String.class);
        jobs.changeSettings(Map.of("lease", "1h"));
        jobs.send("job");
        job = jobs.lease();
        assertThat(job.checkpoint(Integer.class)).isNull();
    }

    private static TransactionTemplate onNewDatabase() {
        return new TransactionTemplate(
                new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID())));
    }

    private TransactionTemplate with(int propagation) {
        var template = new TransactionTemplate(transaction.getTransactionManager());
        template.setPropagationBehavior(propagation);
        return template;
    }

    private static void commit(TransactionTemplate template, Runnable work) {
        template.executeWithoutResult(status -> work.run());
    }

    private static void rollBack(TransactionTemplate template, Runnable work) {
        template.executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }

    private Integer nextCheckpoint() throws InterruptedException {
        job.release();
        job = jobs.lease();
        return job.checkpoint(Integer.class);
    }

    @Test
    void progressCountsAtTheCommit() throws InterruptedException {
        commit(transaction, () -> {
            job.progress(1);
            job.progress(2);
        });
        rollBack(transaction, () -> job.progress(3));
        assertThat(nextCheckpoint()).isEqualTo(2);

        job.progress(4);
        assertThat(nextCheckpoint()).isEqualTo(4);
    }

    @Test
    void aFailedCommitStoresNothing() throws InterruptedException {
        assertThatThrownBy(() -> commit(transaction, () -> {
                    job.progress(1);
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                            throw new IllegalStateException("the flush fails");
                        }
                    });
                }))
                .hasMessage("the flush fails");
        assertThat(nextCheckpoint()).isNull();
    }

    @Test
    void aSavepointTakesItsProgressBack() throws InterruptedException {
        commit(transaction, () -> rollBack(with(PROPAGATION_NESTED), () -> job.progress(1)));
        assertThat(nextCheckpoint()).isNull();

        commit(transaction, () -> {
            commit(with(PROPAGATION_NESTED), () -> job.progress(2));
            rollBack(with(PROPAGATION_NESTED), () -> job.progress(3));
        });
        assertThat(nextCheckpoint()).isEqualTo(2);

        rollBack(transaction, () -> commit(with(PROPAGATION_NESTED), () -> job.progress(4)));
        assertThat(nextCheckpoint()).isEqualTo(2);
    }

    @Test
    void anIndependentTransactionCountsUnlessEarlierProgressIsUncommitted() throws InterruptedException {
        rollBack(transaction, () -> {
            var unused = job.checkpoint(Integer.class);
            commit(with(PROPAGATION_REQUIRES_NEW), () -> job.progress(1));
            job.progress(2);
            commit(with(PROPAGATION_REQUIRES_NEW), () -> job.progress(3));
            commit(with(PROPAGATION_NOT_SUPPORTED), () -> job.progress(4));
        });
        assertThat(nextCheckpoint()).isEqualTo(1);

        commit(transaction, () -> {
            job.progress(5);
            commit(with(PROPAGATION_REQUIRES_NEW), () -> job.progress(6));
        });
        assertThat(nextCheckpoint()).isEqualTo(6);
    }

    @Test
    void insideTheTransactionsOfTwoDatabasesBothMustCommit() throws InterruptedException {
        Runnable work = () -> {
            var unused = job.checkpoint(Integer.class);
            commit(onNewDatabase(), () -> job.progress(1));
        };
        rollBack(transaction, work);
        assertThat(nextCheckpoint()).isNull();
        commit(transaction, work);
        assertThat(nextCheckpoint()).isEqualTo(1);
    }

    @Test
    void aReadOnlyTransactionDefersNothing() throws InterruptedException {
        transaction.setReadOnly(true);
        rollBack(transaction, () -> job.progress(1));
        assertThat(nextCheckpoint()).isEqualTo(1);
    }

    @Test
    void aJobThatDoesNotResumeShowsItsProgressAtOnce() throws InterruptedException {
        long id = jobs.send("another job");
        Delivery<String> other = jobs.lease();
        commit(transaction, () -> {
            other.progress(1);
            await().untilAsserted(
                            () -> assertThat(jobs.progress(id, Integer.class)).isEqualTo(1));
        });
    }

    @Test
    void aJobThatPostponesItselfKeepsOnlyCommittedProgress() throws InterruptedException {
        commit(transaction, () -> {
            job.progress(1);
            job.release(Duration.ofMillis(1));
        });
        job = jobs.lease();
        assertThat(job.checkpoint(Integer.class)).isEqualTo(1);

        rollBack(transaction, () -> {
            job.progress(2);
            job.nack(Duration.ZERO);
        });
        assertThat(jobs.lease().checkpoint(Integer.class)).isEqualTo(1);
    }

    /** No worker extends this lease, so only the reports can find the cancellation. */
    @Test
    void aCancellationEndsAnOpenTransaction() {
        jobs.cancel(job.id());
        rollBack(
                transaction,
                () -> await().pollInSameThread()
                        .untilAsserted(() ->
                                assertThatThrownBy(() -> job.progress(1)).isInstanceOf(StaleDeliveryException.class)));
    }

    @EnableTransactionManagement
    static class Import {
        final JdbcTemplate jdbc;
        final TransactionTemplate chunks;
        final Random random = new Random(1);
        final AtomicInteger failures = new AtomicInteger();

        Import(DataSource database, JdbcTransactionManager manager) {
            jdbc = new JdbcTemplate(database);
            chunks = new TransactionTemplate(manager);
        }

        @Transactional
        @QueueListener("whole")
        public void inOneTransaction(Delivery<String> job) {
            inChunks(job);
        }

        @Transactional
        @QueueListener("batched")
        public void inBatches(List<Delivery<String>> batch) {
            batch.forEach(this::inChunks);
        }

        @QueueListener("chunked")
        public void inChunks(Delivery<String> job) {
            Integer last = job.checkpoint(Integer.class);
            for (int start = last == null ? 0 : last; start < ROWS; start += 10) {
                int first = start;
                commit(chunks, () -> {
                    for (int row = first; row < first + 10; row++) {
                        jdbc.update("INSERT INTO prices VALUES (?, ?) ON CONFLICT DO NOTHING", job.payload(), row);
                        job.progress(row + 1);
                    }
                    if (job.deliveryCount() < 5 && (first == ROWS - 10 || random.nextInt(5) == 0)) {
                        failures.incrementAndGet();
                        throw new IllegalStateException("the supplier did not respond");
                    }
                });
            }
        }

        int failures() {
            return failures.get();
        }
    }

    @Test
    @Tag("gate")
    void anImportThatFailsInRandomTransactionsWritesEveryRow() throws Exception {
        String url = applications.closeLater(new Postgres()).url();
        var database = applications.closeLater(new HikariDataSource());
        database.setJdbcUrl(url);
        var jdbc = new JdbcTemplate(database);
        jdbc.execute("CREATE TABLE prices (file VARCHAR, line INT, PRIMARY KEY (file, line))");
        WorkerOptionsCustomizer quick = (queue, options) -> options.backoff(Backoff.steps(Duration.ofMillis(1)));
        var beans = Map.of("database", database, "manager", new JdbcTransactionManager(database), "quick", quick);
        var application = applications.start(
                List.of(Import.class, StarterOnly.class),
                Applications.singletons(beans),
                Applications.TEMPORARY,
                "raftqueue.outbox.enabled=false");

        for (String name : List.of("whole", "batched", "chunked")) {
            RaftQueue<String> imports = application.getBean(QueueTemplate.class).queue(name, String.class);
            imports.changeSettings(Map.of("keepOutcomes", "1h"));
            long id = imports.send(name);

            await().until(() -> !imports.outcome(id).isPending());

            assertThat(imports.outcome(id).state()).isEqualTo(MessageOutcome.State.DONE);
            assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM prices WHERE file = ?", Integer.class, name))
                    .as(name)
                    .isEqualTo(ROWS);
        }
        assertThat(application.getBean(Import.class).failures()).isEqualTo(12);
    }
}
