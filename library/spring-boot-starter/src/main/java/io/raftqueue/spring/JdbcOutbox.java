package io.raftqueue.spring;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The outbox for PostgreSQL and H2: joins the caller's transaction, and ties the relay to the context's lifecycle. */
final class JdbcOutbox implements Outbox, InitializingBean, SmartLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcOutbox.class);
    private static final Set<String> DATABASES = Set.of("PostgreSQL", "H2");

    private final OutboxTable table;
    private final OutboxRelay relay;
    private final boolean createTable;

    /** Spring keeps a set of synchronizations, so one instance wakes the relay once per transaction. */
    private final TransactionSynchronization wakeRelay = new WakeRelay();

    /** Why this outbox cannot be used. An application that never calls sendOnCommit must still start. */
    private volatile @Nullable String unsupported;

    JdbcOutbox(OutboxTable table, OutboxRelay relay, boolean createTable) {
        this.table = table;
        this.relay = relay;
        this.createTable = createTable;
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
    public void add(String queue, EncodedPayload payload, SendOptions options) {
        if (unsupported != null) {
            throw new IllegalStateException(unsupported);
        }
        // After a transaction has completed, its listeners still see it as active, but without synchronization.
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit needs a transaction: call it from a @Transactional method, or use send");
        }
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("sendOnCommit cannot write in a read-only transaction");
        }
        if (table.isAutoCommit()) {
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
