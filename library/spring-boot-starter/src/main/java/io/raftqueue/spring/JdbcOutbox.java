package io.raftqueue.spring;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The outbox for PostgreSQL and H2: joins the caller's transaction, and ties the relay to the context's lifecycle. */
final class JdbcOutbox implements Outbox, InitializingBean, SmartInitializingSingleton, SmartLifecycle, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcOutbox.class);
    private static final Set<String> DATABASES = Set.of("PostgreSQL", "H2");

    private final OutboxTable table;
    private final OutboxRelay relay;
    private final Iterable<PlatformTransactionManager> managers;
    private final boolean createTable;
    private final boolean dropTable;

    /** Spring keeps a set of synchronizations, so one instance wakes the relay once per transaction. */
    private final TransactionSynchronization wakeRelay = new WakeRelay();

    /** Why this outbox cannot be used. An application that never calls sendOnCommit must still start. */
    private volatile @Nullable String unsupported;

    JdbcOutbox(
            OutboxTable table,
            OutboxRelay relay,
            Iterable<PlatformTransactionManager> managers,
            boolean createTable,
            boolean dropTable) {
        this.table = table;
        this.relay = relay;
        this.managers = managers;
        this.createTable = createTable;
        this.dropTable = dropTable;
    }

    @Override
    public void afterPropertiesSet() {
        String database = table.databaseName();
        if (DATABASES.contains(database)) {
            table.prepare(createTable);
        } else {
            unsupported = "sendOnCommit supports PostgreSQL and H2, but the database is " + database
                    + ": define an Outbox bean for it";
            LOG.info("{}", unsupported);
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (PlatformTransactionManager manager : managers) {
            if (manager instanceof ConfigurableTransactionManager configurable) {
                CommitTracker.install(configurable);
            }
        }
    }

    @Override
    public void destroy() {
        if (dropTable && unsupported == null) {
            table.drop();
        }
    }

    @Override
    public void add(String queue, EncodedPayload payload, SendOptions options) {
        if (unsupported != null) {
            throw new IllegalStateException(unsupported);
        }
        if (!TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit needs a transaction: call it from a @Transactional method, or use send");
        }
        // After a transaction has completed, its listeners still see it as active, but without synchronization.
        if (!TransactionSynchronizationManager.isSynchronizationActive() || CommitTracker.hasCommitted()) {
            throw new IllegalTransactionStateException("sendOnCommit was called after its transaction had completed:"
                    + " call it earlier, such as in the phase BEFORE_COMMIT, or in a new transaction");
        }
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("sendOnCommit cannot write in a read-only transaction");
        }
        if (!table.isInTransaction()) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit needs a transaction of the primary DataSource, but the current one belongs to another"
                            + " resource");
        }
        table.insert(queue, payload, options);
        TransactionSynchronizationManager.registerSynchronization(wakeRelay);
    }

    double pending() {
        return unsupported == null ? table.count(false) : 0;
    }

    double parked() {
        return unsupported == null ? table.count(true) : 0;
    }

    @Override
    public void start() {
        if (unsupported == null) {
            relay.start();
        }
    }

    @Override
    public void stop() {
        relay.stop();
    }

    @Override
    public boolean isRunning() {
        return relay.isRunning();
    }

    /** Stops after requests and listeners, to relay what they committed last. */
    @Override
    public int getPhase() {
        return ListenerContainer.PHASE - 1;
    }

    private final class WakeRelay implements TransactionSynchronization {
        @Override
        public void afterCommit() {
            relay.wake();
        }
    }
}
