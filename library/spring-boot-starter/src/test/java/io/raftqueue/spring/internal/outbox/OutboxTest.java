package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftqueue.CodecException;
import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Threads;
import io.raftqueue.spring.Applications;
import io.raftqueue.spring.Applications.StarterOnly;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.ReleasedStarterTest;
import io.raftqueue.spring.StarterFixture;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.SimpleTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** {@code sendOnCommit} on H2. The subclasses of {@link ServerOutboxTest} run the same on real servers. */
class OutboxTest extends StarterFixture {
    static final SendOptions NONE = SendOptions.none();
    static final EncodedPayload PAYLOAD = new EncodedPayload(new byte[] {'x'}, "text/plain");

    RaftNode node;
    HikariDataSource dataSource;
    JdbcTemplate jdbc;
    TransactionTemplate transactions;

    private ListAppender<ILoggingEvent> log;

    /** Returns the URL of an empty database. */
    String emptyDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID();
    }

    /** Returns the URL of a second empty database or schema. */
    String otherDatabase() {
        return emptyDatabase() + ";DB_CLOSE_DELAY=-1";
    }

    /** Returns how many rows a large backlog has. */
    int floodRows() {
        return 2_500;
    }

    /** Creates the table as a release did, without rows. */
    void createReleasedTable() throws IOException {
        jdbc.execute(String.join("\n", ReleasedStarterTest.recorded("2b8e069f", "outbox.sql")));
        jdbc.update("DELETE FROM raftqueue_outbox");
    }

    @BeforeEach
    void connect() {
        node = temporaryNode();
        dataSource = applications.closeLater(new HikariDataSource());
        dataSource.setJdbcUrl(emptyDatabase());
        jdbc = new JdbcTemplate(dataSource);
        transactions = new TransactionTemplate(new JdbcTransactionManager(dataSource));
    }

    ConfigurableApplicationContext instance(List<Class<?>> sources, String... properties) {
        List<String> all = new ArrayList<>(List.of(properties));
        if (all.stream().noneMatch(property -> property.contains("poll-interval"))) {
            all.add("raftqueue.outbox.poll-interval=50ms");
        }
        return applications.start(
                sources,
                context -> {
                    recordLog(); // now, because the startup has just reset the appenders
                    context.getBeanFactory().registerSingleton("dataSource", dataSource);
                    context.getBeanFactory().registerSingleton("manager", transactions.getTransactionManager());
                    if (all.stream().noneMatch(property -> property.matches("raftqueue.(servers|temporary)=.*"))) {
                        context.getBeanFactory().registerSingleton("node", node);
                    }
                },
                all.toArray(String[]::new));
    }

    private void recordLog() {
        var recorder = new ListAppender<ILoggingEvent>();
        recorder.list = new CopyOnWriteArrayList<>();
        recorder.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.raftqueue.spring");
        logger.addAppender(recorder);
        applications.closeLater(() -> logger.detachAppender(recorder));
        log = recorder;
    }

    /** Returns what the starter has logged since the last instance began to start. */
    String warnings() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).collect(Collectors.joining("\n"));
    }

    /** Locks rows as a relay does: by their key, because MySQL would lock all that a search passes. */
    Connection hold(String condition) throws SQLException {
        Connection connection = dataSource.getConnection();
        connection.setAutoCommit(false);
        try (var statement = connection.createStatement()) {
            for (long seq : jdbc.queryForList("SELECT seq FROM raftqueue_outbox WHERE " + condition, Long.class)) {
                statement.execute("SELECT seq FROM raftqueue_outbox WHERE seq = " + seq + " FOR UPDATE");
            }
        }
        return connection;
    }

    OutboxTable table(Duration idleTimeout) {
        return new OutboxTable(dataSource, "raftqueue_outbox", idleTimeout);
    }

    OutboxTable preparedTable() {
        OutboxTable table = table(Duration.ofMinutes(1));
        table.prepare(true);
        return table;
    }

    ConfigurableApplicationContext instance(String... properties) {
        return instance(List.of(StarterOnly.class), properties);
    }

    QueueTemplate start(String... properties) {
        return instance(properties).getBean(QueueTemplate.class);
    }

    void commit(Runnable work) {
        transactions.executeWithoutResult(status -> work.run());
    }

    private RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    List<String> payloads(String queue) {
        return queue(queue).browse(1_000).stream().map(Message::payload).toList();
    }

    int rows(String condition) {
        return jdbc.queryForObject("SELECT COUNT(*) FROM raftqueue_outbox WHERE " + condition, Integer.class);
    }

    void awaitRelayed() {
        await().until(() -> rows("error IS NULL") == 0);
    }

    /** Waits for the relay, and checks the queue {@code orders}. */
    void assertRelayed(String... payloads) {
        awaitRelayed();
        assertThat(payloads("orders")).containsExactly(payloads);
    }

    @Test
    void aCommitSendsAtOnceAndARollbackSendsNothing() {
        QueueTemplate queues = start("raftqueue.outbox.poll-interval=1h");
        transactions.executeWithoutResult(status -> {
            queues.sendOnCommit("orders", "rolled back");
            status.setRollbackOnly();
        });
        String id = transactions.execute(status -> {
            String key = queues.sendOnCommit(
                    "orders", "committed", NONE.header("tenant", "é\0").group("customer 1"));
            assertThat(payloads("orders")).isEmpty();
            return key;
        });
        awaitRelayed();
        assertThat(queue("orders").browse(10)).singleElement().satisfies(message -> {
            assertThat(message.payload()).isEqualTo("committed");
            assertThat(message.key())
                    .isEqualTo(id)
                    .isEqualTo(UUID.fromString(id).toString());
            assertThat(message.group()).isEqualTo("customer 1");
            assertThat(message.headers())
                    .containsEntry(QueueTemplate.OUTBOX_ID, id)
                    .containsEntry("tenant", "é\0");
        });
    }

    @Test
    void optionsAreKept() {
        QueueTemplate queues = start();
        commit(() -> {
            queues.sendOnCommit("keyed", "once", NONE.key("A-1"));
            queues.sendOnCommit("keyed", "once", NONE.key("A-1"));
            queues.sendOnCommit("delayed", "later", NONE.delay(Duration.ofHours(1)));
            queues.sendOnCommit("expiring", "brief", NONE.timeToLive(Duration.ofMillis(1)));
        });
        awaitRelayed();
        assertThat(rows("true")).isZero();
        assertThat(payloads("keyed")).containsExactly("once");
        assertThat(node.queueStats("delayed").delayed()).isEqualTo(1);
        await().until(() -> payloads("expiring").isEmpty());
    }

    @Test
    void prioritiesNamesAndTimesAreKept() {
        QueueTemplate queues = start();
        Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
        commit(() -> {
            queues.sendOnCommit("jobs", "bulk");
            queues.sendOnCommit("jobs", "urgent", NONE.priority(9));
            queues.sendOnCommit("reminders", "first", NONE.name("r-17").at(tomorrow));
            queues.sendOnCommit("reminders", "moved", NONE.name("r-17").at(tomorrow));
            queues.sendOnCommit("reminders", "ignored", NONE.name("r-17").keepExisting(true));
        });
        awaitRelayed();
        assertThat(rows("true")).isZero();
        assertThat(queue("jobs").poll()).isEqualTo("urgent");
        assertThat(queue("reminders").find("r-17").message().payload()).isEqualTo("moved");
        assertThat(node.queueStats("reminders").delayed()).isEqualTo(1);
        assertThat(queues.submit("reminders", "again", NONE.name("r-17")).status())
                .isEqualTo(SendResult.Status.REPLACED);

        for (SendOptions impossible : List.of(
                NONE.keepExisting(true),
                NONE.at(Instant.now().plus(Duration.ofDays(400))),
                NONE.at(tomorrow).timeToLive(Duration.ofHours(1)))) {
            assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("jobs", "never", impossible)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void aRowThatExceedsTheLimitOfItsQueueIsParked() {
        QueueTemplate queues = start("raftqueue.queues.orders.max-message-bytes=5B");
        commit(() -> List.of("1", "too large", "2").forEach(payload -> queues.sendOnCommit("orders", payload)));
        assertRelayed("1", "2");
        assertThat(rows("error LIKE '%MessageTooLargeException%'")).isEqualTo(1);
    }

    @Test
    void whatCannotCommitWithTheTransactionThrows() {
        QueueTemplate queues = start("raftqueue.max-message-size=10B");
        Runnable send = () -> queues.sendOnCommit("orders", "order");
        assertThatThrownBy(send::run)
                .isInstanceOf(IllegalTransactionStateException.class)
                .hasMessageContaining("@Transactional");

        var readOnly = new TransactionTemplate(transactions.getTransactionManager());
        readOnly.setReadOnly(true);
        assertThatThrownBy(() -> readOnly.executeWithoutResult(status -> send.run()))
                .hasMessageContaining("read-only");

        DataSource other = new DriverManagerDataSource("jdbc:h2:mem:");
        assertThatThrownBy(() -> new TransactionTemplate(new JdbcTransactionManager(other))
                        .executeWithoutResult(status -> send.run()))
                .hasMessageContaining("another resource");

        assertThat(afterCompletion(false, send)).isInstanceOf(IllegalTransactionStateException.class);

        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("no spaces", "order")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "eleven byte")))
                .isInstanceOf(MessageTooLargeException.class);
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "\ud800")))
                .isInstanceOf(CodecException.class);
        assertThat(rows("true")).isZero();
        assertThat(payloads("orders")).isEmpty();
    }

    @Test
    void aPoolWithoutAutoCommitDoesNotHideATransactionOfAnotherDatabase() {
        dataSource.setAutoCommit(false);
        QueueTemplate queues = start();
        var other = new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        for (Runnable before : List.<Runnable>of(() -> {}, () -> rows("true"))) {
            assertThatThrownBy(() -> other.executeWithoutResult(status -> {
                        before.run();
                        queues.sendOnCommit("orders", "lost");
                    }))
                    .hasMessageContaining("another resource");
        }
        commit(() -> queues.sendOnCommit("orders", "kept"));
        assertRelayed("kept");
    }

    @Test
    void aCallbackAfterTheCommitNeedsANewTransaction() {
        dataSource.setAutoCommit(false);
        QueueTemplate queues = start();
        assertThatThrownBy(() -> afterCommit(() -> queues.sendOnCommit("orders", "lost")))
                .hasMessageContaining("BEFORE_COMMIT");
        afterCommit(() -> commitAnew(() -> queues.sendOnCommit("orders", "kept")));
        assertRelayed("kept");
    }

    /** A listener of the phase AFTER_COMMIT or AFTER_ROLLBACK runs in {@code afterCompletion}. */
    @Test
    void aMethodThatJoinsACompletedTransactionIsRefusedIfNothingCommitsIt() {
        dataSource.setAutoCommit(false);
        QueueTemplate queues = start();
        for (boolean rollback : List.of(false, true)) {
            assertThat(afterCompletion(rollback, () -> commit(() -> queues.sendOnCommit("orders", "lost"))))
                    .isInstanceOf(IllegalTransactionStateException.class)
                    .hasMessageContaining("BEFORE_COMMIT");
            assertThat(afterCompletion(rollback, () -> commitAnew(() -> queues.sendOnCommit("orders", "kept"))))
                    .isNull();
        }
        assertRelayed("kept", "kept");
    }

    @Test
    void aMethodThatJoinsACompletedTransactionSendsIfAutoCommitModeCommitsIt() {
        QueueTemplate queues = start();
        assertThat(afterCompletion(false, () -> commit(() -> queues.sendOnCommit("orders", "late"))))
                .isNull();
        assertRelayed("late");
        assertThat(warnings()).contains("REQUIRES_NEW");
    }

    /** Returns what the callback threw, which Spring would only log. */
    private Throwable afterCompletion(boolean rollback, Runnable callback) {
        var thrown = new AtomicReference<Throwable>();
        transactions.executeWithoutResult(transaction -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    thrown.set(catchThrowable(callback::run));
                }
            });
            if (rollback) {
                transaction.setRollbackOnly();
            }
        });
        return thrown.get();
    }

    @Test
    void anInnerTransactionOfAnotherDatabaseDoesNotSendWithTheOuterOne() {
        QueueTemplate queues = start();
        var other = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        Consumer<Runnable> inPrimary = transactional(transactions.getTransactionManager());
        Consumer<Runnable> inOther = transactional(other);
        Consumer<Runnable> inOthersTemplate =
                work -> new TransactionTemplate(other).executeWithoutResult(status -> work.run());
        for (Consumer<Runnable> inner : List.of(inOther, inOthersTemplate)) {
            inPrimary.accept(() -> inPrimary.accept(() -> {
                assertThatThrownBy(() -> inner.accept(() -> queues.sendOnCommit("orders", "rolled back")))
                        .isInstanceOf(IllegalTransactionStateException.class)
                        .hasMessageContaining("another resource");
                inner.accept(() -> inPrimary.accept(() -> queues.sendOnCommit("orders", "joined again")));
                queues.sendOnCommit("orders", "outer");
            }));
        }
        assertRelayed("joined again", "outer", "joined again", "outer");
    }

    /** Begins a transaction of each manager and ends them together, as Spring Data's ChainedTransactionManager does. */
    private record Chain(PlatformTransactionManager outer, PlatformTransactionManager inner)
            implements PlatformTransactionManager {
        private static final class Both extends SimpleTransactionStatus {
            final TransactionStatus outer;
            final TransactionStatus inner;

            Both(TransactionStatus outer, TransactionStatus inner) {
                this.outer = outer;
                this.inner = inner;
            }
        }

        @Override
        public TransactionStatus getTransaction(TransactionDefinition definition) {
            return new Both(outer.getTransaction(definition), inner.getTransaction(definition));
        }

        @Override
        public void commit(TransactionStatus status) {
            inner.commit(((Both) status).inner);
            outer.commit(((Both) status).outer);
        }

        @Override
        public void rollback(TransactionStatus status) {
            inner.rollback(((Both) status).inner);
            outer.rollback(((Both) status).outer);
        }
    }

    @Test
    void aTransactionThatSpansTwoDatabasesSendsIfItCommits() {
        QueueTemplate queues = start();
        var other = new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        Consumer<Runnable> inBoth = transactional(new Chain(transactions.getTransactionManager(), other));
        assertThatThrownBy(() -> inBoth.accept(() -> {
                    queues.sendOnCommit("orders", "rolled back");
                    throw new IllegalStateException("declined");
                }))
                .hasMessage("declined");
        inBoth.accept(() -> queues.sendOnCommit("orders", "committed"));
        assertRelayed("committed");
    }

    /** Runs work as a {@code @Transactional} method of this manager does. */
    private static Consumer<Runnable> transactional(TransactionManager manager) {
        Executor direct = Runnable::run;
        var proxies = new ProxyFactory(direct);
        proxies.addAdvice(new TransactionInterceptor(manager, new MatchAlwaysTransactionAttributeSource()));
        return ((Executor) proxies.getProxy())::execute;
    }

    @Test
    void anApplicationStartsOnAnUnsupportedDatabase() {
        DatabaseMetaData oracle = Proxies.of(DatabaseMetaData.class, (proxy, method, arguments) -> "Oracle");
        DataSource database = new DelegatingDataSource(dataSource) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = super.getConnection();
                return Proxies.of(
                        Connection.class,
                        (proxy, method, arguments) ->
                                method.getName().equals("getMetaData") ? oracle : method.invoke(real, arguments));
            }
        };
        var application = applications.startWith(Map.of("dataSource", database), Applications.TEMPORARY);
        assertThatThrownBy(() -> application.getBean(QueueTemplate.class).sendOnCommit("orders", "order"))
                .hasMessageContainingAll("Oracle", "Outbox bean");
        assertThat(health(application)).startsWith("UP").contains("Oracle");
    }

    @Test
    void aTransactionThatIsRoutedAwayFromTheRelayIsRefused() {
        String url = dataSource.getJdbcUrl();
        var alias = new DriverManagerDataSource(url.replace("127.0.0.1", "localhost"));
        var other = new DriverManagerDataSource(otherDatabase());
        var otherTable = new OutboxTable(other, "raftqueue_outbox", Duration.ofMinutes(1));
        otherTable.prepare(true);
        var route = new ThreadLocal<String>();
        var primary = new AtomicReference<>("main");
        var routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                boolean writes = TransactionSynchronizationManager.isActualTransactionActive()
                        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
                return writes ? Objects.requireNonNullElse(route.get(), primary.get()) : "replica";
            }
        };
        routing.setTargetDataSources(Map.of("main", dataSource, "alias", alias, "other", other, "replica", other));
        routing.afterPropertiesSet();
        var lazy = new LazyConnectionDataSourceProxy(routing);
        transactions = new TransactionTemplate(new JdbcTransactionManager(lazy));
        var beans = Map.of("dataSource", lazy, "manager", transactions.getTransactionManager(), "node", node);
        QueueTemplate queues = applications.startWith(beans).getBean(QueueTemplate.class);

        for (String same : List.of("main", "alias")) {
            route.set(same);
            commit(() -> queues.sendOnCommit("orders", same));
        }
        route.set("other");
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "lost")))
                .isInstanceOf(IllegalTransactionStateException.class)
                .hasMessageContainingAll("never be sent", "Outbox bean");
        assertThat(otherTable.count(false)).isZero();
        awaitRelayed();

        primary.set("other");
        commit(() -> queues.sendOnCommit("orders", "failed over"));
        await().untilAsserted(() -> assertThat(payloads("orders")).containsExactly("main", "alias", "failed over"));
    }

    /** The table gains its indexes one by one. With the first, it is the table of the current script. */
    @Test
    void otherQueuesAndTenantsPassAFlood() throws IOException {
        createReleasedTable();
        recordLog();
        var relay = SteppedRelay.current(dataSource, "raftqueue_outbox", Math.min(100, floodRows() / 250));
        relay.insert("orders", NONE.key("flood").tenant("large"));
        relay.multiplyTo(floodRows());

        for (String index : List.of("queues", "tenants", "groups", "")) {
            int forTenant = index.equals("queues") || index.equals("tenants") ? 30 : 3;
            assertThat(relay.batchesFor("mails", NONE)).as(index).isLessThanOrEqualTo(3);
            assertThat(relay.batchesFor("reports", NONE.tenant("large")))
                    .as(index)
                    .isLessThanOrEqualTo(3);
            for (SendOptions options : List.of(NONE.tenant("small").group("g"), NONE)) {
                assertThat(relay.batchesFor("orders", options)).as(index).isLessThanOrEqualTo(forTenant);
            }
            if (!index.isEmpty()) {
                assertThat(warnings()).containsOnlyOnce("index on its " + index);
                jdbc.execute(warnings().replaceFirst("(?s).*index on its " + index + ".*? Run (.*?)\\. That.*", "$1"));
                IntStream.range(0, 20).forEach(untilNoticed -> relay.batch(rows -> true));
            }
        }
        assertThat(rows("id = 'flood'")).isPositive();
        assertIndexesLeadPastTheFlood(relay);
    }

    /** Rollbacks, relayed rows and MySQL's {@code auto_increment_increment} all leave gaps. */
    @Test
    void gapsInTheSequenceDoNotHideRowsBehindAFlood() throws IOException {
        createReleasedTable();
        var relay = SteppedRelay.current(dataSource, "raftqueue_outbox", 3);
        relay.insert("orders", NONE.key("flood").tenant("large"));
        relay.multiplyTo(200);
        jdbc.update("UPDATE raftqueue_outbox SET seq = seq - 1000000");

        assertThat(relay.batchesFor("mails", NONE)).isLessThanOrEqualTo(3);
        assertThat(relay.batchesFor("orders", NONE.tenant("small"))).isLessThanOrEqualTo(30);
    }

    /** Only a server counts the rows that it reads. */
    void assertIndexesLeadPastTheFlood(SteppedRelay relay) {}

    @Test
    void innerTransactionsDecideOnTheirOwnMessages() {
        QueueTemplate queues = start();
        commit(() -> {
            // In this order, because on MySQL a rollback to a savepoint blocks the inserts of other transactions.
            for (int inner :
                    List.of(TransactionDefinition.PROPAGATION_REQUIRES_NEW, TransactionDefinition.PROPAGATION_NESTED)) {
                propagation(inner).executeWithoutResult(status -> queues.sendOnCommit("orders", "inner"));
                propagation(inner).executeWithoutResult(status -> {
                    queues.sendOnCommit("orders", "rolled back");
                    status.setRollbackOnly();
                });
            }
            queues.sendOnCommit("orders", "outer");
        });
        awaitRelayed();
        assertThat(payloads("orders")).containsExactlyInAnyOrder("inner", "inner", "outer");
    }

    private void commitAnew(Runnable work) {
        propagation(TransactionDefinition.PROPAGATION_REQUIRES_NEW).executeWithoutResult(status -> work.run());
    }

    private TransactionTemplate propagation(int behavior) {
        var template = new TransactionTemplate(transactions.getTransactionManager());
        template.setPropagationBehavior(behavior);
        return template;
    }

    private void afterCommit(Runnable callback) {
        commit(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                callback.run();
            }
        }));
    }

    @Test
    void aTemporaryNodeLeavesTheRowsOfOthersAndNoTable() {
        var owner = instance();
        owner.getBean(JdbcOutbox.class).stop();
        commit(() -> owner.getBean(QueueTemplate.class).sendOnCommit("orders", "real"));
        try (var test = instance(Applications.TEMPORARY)) {
            QueueTemplate queues = test.getBean(QueueTemplate.class);
            commit(() -> queues.sendOnCommit("orders", "test"));
            assertThat(await().until(() -> queues.queue("orders", String.class).poll(), first -> first != null))
                    .isEqualTo("test");
        }
        assertThat(rows("true")).isEqualTo(1);
        assertThat(jdbc.queryForList("SELECT LOWER(table_name) FROM information_schema.tables", String.class))
                .noneMatch(table -> table.startsWith("raftqueue_outbox_"));
    }

    @Test
    void aGaugeDoesNotWaitForAConnection() throws Exception {
        dataSource.setMaximumPoolSize(1);
        dataSource.setConnectionTimeout(Duration.ofHours(1).toMillis());
        var meters = new SimpleMeterRegistry();
        instance().getBean("raftQueueMetrics", MeterBinder.class).bindTo(meters);
        var pending = meters.get("raftqueue.outbox.pending").gauge();
        try (Connection last = dataSource.getConnection()) {
            await().until(() -> Double.isNaN(pending.value()));
        }
        await().until(() -> pending.value() == 0);
    }

    @Test
    void aRelayLooksPastFullBatchesThatOthersHold() throws SQLException {
        var application = instance("raftqueue.outbox.batch-size=2");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        application.getBean(JdbcOutbox.class).stop();
        commit(() -> {
            queues.sendOnCommit("orders", "a0", NONE.group("a").key("held"));
            IntStream.range(1, 5).forEach(i -> queues.sendOnCommit("orders", "a" + i, NONE.group("a")));
            IntStream.range(0, 3).forEach(i -> queues.sendOnCommit("orders", "plain", NONE.key("held" + i)));
            queues.sendOnCommit("orders", "free");
        });
        try (Connection frozen = hold("id LIKE 'held%'")) {
            application.getBean(JdbcOutbox.class).start();
            await().until(() -> !payloads("orders").isEmpty());
            assertThat(payloads("orders")).containsExactly("free");
            frozen.rollback();
        }
        awaitRelayed();
        assertThat(payloads("orders")).hasSize(9).containsSubsequence("a0", "a1", "a2", "a3", "a4");
    }

    @Test
    void rowsWaitWhileTheClusterIsUnreachable() {
        String address = "localhost:" + FreePorts.one();
        var application = instance(
                "raftqueue.servers=" + address, "raftqueue.timeout=200ms", "raftqueue.queues.delayed.delay=1h");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        commit(() -> queues.sendOnCommit("orders", "first"));
        commit(() -> queues.sendOnCommit("delayed", "second"));
        assertThatThrownBy(() -> queues.send("orders", "direct")).hasMessageContaining(address);
        assertThat(rows("error IS NULL")).isEqualTo(2);

        try (var http = HttpAdapter.builder(node).address(address).start()) {
            assertRelayed("first");
            assertThat(node.queueStats("delayed").delayed()).isEqualTo(1);
            application.close();
        }
    }

    @Test
    void aRowThatCommitsAfterLaterOnesIsNotSkipped() {
        QueueTemplate queues = start();
        commit(() -> {
            queues.sendOnCommit("orders", "slow");
            CompletableFuture.runAsync(() -> commit(() -> queues.sendOnCommit("orders", "fast")), Threads::startDaemon)
                    .join();
            await().until(() -> payloads("orders").contains("fast"));
        });
        assertRelayed("fast", "slow");
    }

    @Test
    void aRefusedRowIsParkedAndTheOthersAreSent() {
        queue("orders").send("other content", NONE.key("taken"));
        QueueTemplate queues = start();
        commit(() -> {
            queues.sendOnCommit("orders", "1", NONE.group("g"));
            queues.sendOnCommit("orders", "refused", NONE.group("g").key("taken"));
            queues.sendOnCommit("orders", "2", NONE.group("g"));
        });
        assertRelayed("other content", "1", "2");
        assertThat(jdbc.queryForObject("SELECT error FROM raftqueue_outbox", String.class))
                .contains("KeyReusedException");

        jdbc.update("UPDATE raftqueue_outbox SET id = 'free', error = NULL");
        await().until(() -> payloads("orders").contains("refused"));
    }

    @Test
    void aFullQueueKeepsItsRowsInOrderAndHoldsUpNoOther() throws Exception {
        QueueTemplate queues = start("raftqueue.queues.small.max-messages=2", "raftqueue.outbox.batch-size=3");
        commit(() -> {
            IntStream.range(0, 8).forEach(i -> queues.sendOnCommit("small", "m" + i));
            queues.sendOnCommit("other", "passes");
        });
        await().until(() -> payloads("other").size() == 1);
        assertThat(rows("error IS NOT NULL")).isZero();
        for (int i = 0; i < 8; i++) {
            assertThat(queue("small").take()).isEqualTo("m" + i);
        }
    }

    @Test
    void aRefusedTenantKeepsItsRowsInOrderAndHoldsUpNoOtherInAReleasedTable() throws Exception {
        createReleasedTable();
        var application = instance("raftqueue.queues.orders.tenant-max-messages=2", "raftqueue.outbox.batch-size=3");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        commit(() -> {
            for (int i = 0; i < 6; i++) {
                queues.sendOnCommit("orders", "a" + i, NONE.tenant("äcme").group("a" + i));
                queues.sendOnCommit("orders", "n" + i);
            }
            queues.sendOnCommit("orders", "small", NONE.tenant("ÄCME"));
        });
        queues.send("orders", "direct", NONE.tenant("direct"));

        await().until(() -> payloads("orders").contains("small"));
        assertThat(payloads("orders")).containsExactlyInAnyOrder("a0", "a1", "n0", "n1", "small", "direct");
        assertThat(health(application)).startsWith("UP").contains("äcme of queue orders, by tenantMaxMessages");
        List<String> taken = new ArrayList<>();
        while (taken.size() < 14) {
            taken.add(queue("orders").take());
        }
        assertThat(taken)
                .containsSubsequence("a0", "a1", "a2", "a3", "a4", "a5")
                .containsSubsequence("n0", "n1", "n2", "n3", "n4", "n5");
    }

    @Test
    void aRowWaitsForARefusedTenantsRowOfItsGroupAndSoDoesTheRestOfItsTenant() {
        QueueTemplate queues = start("raftqueue.queues.orders.tenant-max-messages=2", "raftqueue.outbox.batch-size=2");
        commit(() -> {
            List.of("a0", "a1").forEach(payload -> queues.sendOnCommit("orders", payload, NONE.tenant("a")));
            queues.sendOnCommit("orders", "a2", NONE.tenant("a").group("shared"));
            queues.sendOnCommit("orders", "b0", NONE.tenant("b").group("shared"));
            queues.sendOnCommit("orders", "n0", NONE.group("shared"));
            queues.sendOnCommit("orders", "b1", NONE.tenant("b"));
            queues.sendOnCommit("orders", "c0", NONE.tenant("c"));
        });

        await().until(() -> payloads("orders").contains("c0"));
        assertThat(payloads("orders")).containsExactly("a0", "a1", "c0");
        queue("orders").purge();
        assertRelayed("a2", "b0", "n0", "b1");
    }

    @Test
    void aRowThatAnotherRelayHoldsBlocksTheRestOfItsTenant() throws SQLException {
        var application = instance("raftqueue.outbox.batch-size=1");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        application.getBean(JdbcOutbox.class).stop();
        commit(() -> {
            queues.sendOnCommit("orders", "n0", NONE.group("g").key("held"));
            queues.sendOnCommit("orders", "a0", NONE.tenant("a").group("g"));
            queues.sendOnCommit("orders", "a1", NONE.tenant("a"));
            queues.sendOnCommit("orders", "b0", NONE.tenant("b").key("held too"));
            queues.sendOnCommit("orders", "b1", NONE.tenant("b"));
            queues.sendOnCommit("orders", "c0", NONE.tenant("c"));
        });
        try (Connection frozen = hold("id LIKE 'held%'")) {
            application.getBean(JdbcOutbox.class).start();
            await().until(() -> payloads("orders").contains("c0"));
            assertThat(payloads("orders")).containsExactly("c0");
            frozen.rollback();
        }
        awaitRelayed();
        assertThat(payloads("orders")).containsSubsequence("n0", "a0", "a1").containsSubsequence("b0", "b1");
    }

    @Test
    void aReleasedTableWorksAndItsMissingIndexIsReportedWithTheRemedy() throws IOException {
        createReleasedTable();
        try (var application = instance("raftqueue.queues.small.max-messages=1")) {
            QueueTemplate queues = application.getBean(QueueTemplate.class);
            commit(() -> IntStream.range(0, 150).forEach(i -> queues.sendOnCommit("small", "m" + i)));
            commit(() -> queues.sendOnCommit("other", "passes"));
            await().until(() -> payloads("other").size() == 1);
            assertThat(warnings()).containsOnlyOnce("has no index");
            assertThat(health(application)).startsWith("UP");
        }
        jdbc.execute(advisedStatement());
        start();
        assertThat(warnings()).doesNotContain("has no index");
    }

    /** Returns the statement that the last instance has asked for. */
    String advisedStatement() {
        assertThat(warnings()).contains("has no index");
        return warnings().replaceFirst("(?s).*has no index.*? Run (.*?)\\. That.*", "$1");
    }

    @Test
    void theOtherQueuesTakeTurnsAndKeepTheirOrderWhileOneIsHeldUp() {
        OutboxTable table = preparedTable();
        commit(() -> {
            for (String queue : List.of("held", "busy", "mails")) {
                for (int i = 0; i < 6; i++) {
                    table.insert(queue, PAYLOAD, NONE.key(queue + i).group("g"));
                }
            }
        });
        List<String> sent = new ArrayList<>();
        for (int round = 0; round < 10; round++) {
            table.inTransaction(() -> {
                for (OutboxRow row : table.claim(2, Set.of("held"))) {
                    sent.add(row.id());
                    table.delete(List.of(row));
                }
                return true;
            });
        }
        assertThat(String.join(" ", sent))
                .isEqualTo("busy0 busy1 mails0 mails1 busy2 busy3 mails2 mails3 busy4 busy5 mails4 mails5");
    }

    /** Otherwise a backlog that is spread over many queues takes a round trip for each row. */
    @Test
    void theQueuesOfABatchAreSentTogetherAndSettledSeparately() {
        RaftQueue<String> other = queue("other");
        other.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        var response = new CompletableFuture<List<Long>>();
        OutboxTable table = preparedTable();
        for (String queue : List.of("silent", "other")) {
            table.insert(queue, PAYLOAD, NONE.key(queue));
        }
        RaftQueue<?> silent = Proxies.of(RaftQueue.class, (proxy, method, arguments) -> response);
        QueueProvider provider = Proxies.of(
                QueueProvider.class,
                (proxy, method, arguments) -> arguments[0].equals("silent") ? silent : method.invoke(node, arguments));
        var relay = new OutboxRelay(
                table,
                new OutboxMonitor(table),
                provider,
                new QueueConfigurer(node, Map.of()),
                100,
                Duration.ofHours(1));
        applications.closeLater(relay::stop);
        relay.start();

        await().until(() -> other.size() == 1);
        response.completeExceptionally(new OutcomeUnknownException("no response"));
        await().until(() -> rows("queue = 'other'") == 0);
        assertThat(rows("queue = 'silent' AND error IS NULL")).isEqualTo(1);
        assertThat(other.size()).isEqualTo(1);
    }

    @Test
    void aRowThatAnotherRelayHoldsBlocksOnlyTheRestOfItsGroup() throws SQLException {
        var application = instance();
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        application.getBean(JdbcOutbox.class).stop();
        commit(() -> {
            queues.sendOnCommit("orders", "a1", NONE.group("a"));
            queues.sendOnCommit("orders", "a2", NONE.group("a").key("held"));
            queues.sendOnCommit("orders", "a3", NONE.group("a"));
            queues.sendOnCommit("orders", "b1", NONE.group("b"));
        });
        try (Connection frozen = hold("id = 'held'")) {
            application.getBean(JdbcOutbox.class).start();
            await().until(() -> payloads("orders").contains("b1"));
            commit(() -> queues.sendOnCommit("orders", "b2", NONE.group("b")));
            await().until(() -> payloads("orders").contains("b2"));
            assertThat(payloads("orders")).containsExactly("a1", "b1", "b2");
            frozen.rollback();
        }
        assertRelayed("a1", "b1", "b2", "a2", "a3");
    }

    @Test
    void threeRelaysKeepTheOrderOfEachGroupAndSendEachRowOnce() throws Exception {
        queue("orders").configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        List<QueueTemplate> instances = Stream.generate(() -> start("raftqueue.outbox.batch-size=4"))
                .limit(3)
                .toList();
        inParallel(group -> {
            for (int i = 0; i < 60; i++) {
                String payload = group + ":" + i;
                QueueTemplate queues = instances.get(i % 3);
                commit(() -> queues.sendOnCommit("orders", payload, NONE.group("g" + group)));
            }
        });
        awaitRelayed();
        List<String> all = payloads("orders");
        for (int group = 0; group < 3; group++) {
            String prefix = group + ":";
            assertThat(all.stream().filter(payload -> payload.startsWith(prefix)))
                    .containsExactlyElementsOf(
                            IntStream.range(0, 60).mapToObj(i -> prefix + i).toList());
        }
    }

    @Test
    void threeInstancesCanCreateTheTableAtOnce() throws Exception {
        jdbc.execute("CREATE SCHEMA IF NOT EXISTS shop");
        for (int round = 0; round < 10; round++) {
            var table = new OutboxTable(dataSource, "shop.outbox" + round, Duration.ofMinutes(1));
            inParallel(instance -> table.prepare(true));
            assertThat(table.claim(1, Set.of("excluded"))).isEmpty();
        }
    }

    private static void inParallel(IntConsumer task) throws Exception {
        var barrier = new CyclicBarrier(3);
        List<FutureTask<Void>> results = IntStream.range(0, 3)
                .mapToObj(number -> Threads.<Void>runOnNewThread(() -> {
                    barrier.await();
                    task.accept(number);
                    return null;
                }))
                .toList();
        for (Future<Void> result : results) {
            result.get();
        }
    }

    @Test
    void theTableCanBeLeftToMigrations() {
        assertThatThrownBy(() -> start("raftqueue.outbox.create-table=false"))
                .hasStackTraceContaining("io/raftqueue/spring/outbox.sql");
    }

    @Test
    void theOutboxCanBeTurnedOff() {
        assertThatThrownBy(() -> start("raftqueue.outbox.table=a b")).hasStackTraceContaining("raftqueue.outbox.table");
        QueueTemplate queues = start("raftqueue.outbox.enabled=false");
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "order")))
                .hasMessageContaining("needs an outbox");
    }

    @Test
    void aShutdownRelaysWhatWasCommittedLast() {
        var application = instance("raftqueue.outbox.poll-interval=1h");
        jdbc.update(
                "INSERT INTO raftqueue_outbox (id, queue, content_type, payload, options) VALUES (?, ?, ?, ?, ?)",
                "left-behind",
                "orders",
                "text/plain",
                new byte[] {'x'},
                "{}");
        application.close();
        await().until(() -> payloads("orders").equals(List.of("x")));
    }

    interface Invoicing {
        void invoice(String order);
    }

    @EnableTransactionManagement
    static class JdkProxies {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class ClassProxies {}

    static class FailsOnce implements Invoicing {
        private final AtomicInteger calls = new AtomicInteger();

        @Autowired
        QueueTemplate queues;

        @Override
        @Transactional
        @QueueListener("orders")
        public void invoice(String order) {
            queues.sendOnCommit("invoices", "call " + calls.incrementAndGet());
            if (calls.get() == 1) {
                throw new IllegalStateException("rolls back");
            }
        }
    }

    static class Unreachable {
        @Transactional
        public void other() {}

        @QueueListener("orders")
        final void invoice(String order) {}
    }

    @Test
    void aTransactionalListenerIsCalledThroughItsProxy() {
        for (Class<?> proxies : List.of(JdkProxies.class, ClassProxies.class)) {
            try (var application = instance(
                    List.of(proxies, FailsOnce.class, StarterOnly.class), "raftqueue.queues.orders.retry-delay=0s")) {
                application.getBean(QueueTemplate.class).send("orders", "A-1");
                await().until(() -> !payloads("invoices").isEmpty());
                assertThat(queue("invoices").poll()).isEqualTo("call 2");
            }
        }
        assertThatThrownBy(() -> instance(List.of(ClassProxies.class, Unreachable.class, StarterOnly.class)))
                .hasMessageContainingAll("Unreachable.invoice", "private or final");
    }
}
