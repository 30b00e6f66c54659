package io.raftqueue.spring.internal.outbox;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.spring.Outbox;
import io.raftqueue.spring.internal.listener.ListenerContainer;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.SetupException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The outbox in a SQL database: joins the caller's transaction, and ties the relay to the context's lifecycle. */
public final class JdbcOutbox
        implements Outbox, InitializingBean, SmartInitializingSingleton, SmartLifecycle, DisposableBean {
    private static final Logger LOG = Loggers.of(JdbcOutbox.class);

    private final OutboxTable table;
    private final OutboxMonitor monitor;
    private final OutboxRelay relay;
    private final CommitTracker tracker;
    private final Iterable<PlatformTransactionManager> managers;
    private final boolean createTable;
    private final boolean dropTable;

    /** Spring keeps a set of synchronizations, so one instance wakes the relay once per transaction. */
    private final TransactionSynchronization wakeRelay = new WakeRelay();

    /** Why this outbox cannot be used. An application that never calls sendOnCommit must still start. */
    private volatile @Nullable String unsupported;

    private volatile boolean optional;
    private volatile boolean prepared;
    private final AtomicBoolean warnedOfLateCall = new AtomicBoolean();

    public JdbcOutbox(
            OutboxTable table,
            OutboxMonitor monitor,
            OutboxRelay relay,
            Iterable<PlatformTransactionManager> managers,
            boolean createTable,
            boolean dropTable) {
        this.table = table;
        this.monitor = monitor;
        this.relay = relay;
        this.tracker = new CommitTracker(table.dataSource());
        this.managers = managers;
        this.createTable = createTable;
        this.dropTable = dropTable;
    }

    @Override
    public void afterPropertiesSet() {
        OutboxTable.Database database = table.database();
        OutboxDialect dialect = database.dialect();
        if (dialect == null) {
            unsupported = "sendOnCommit supports PostgreSQL, MySQL, MariaDB and H2, but the database is "
                    + database.name() + ": define an Outbox bean for it";
            LOG.info("{}", unsupported);
            return;
        }
        optional = dialect.isOptional();
        try {
            table.prepare(createTable);
            prepared = true;
            monitor.check();
        } catch (RuntimeException e) {
            if (!optional && !prepared) {
                throw e;
            }
            String description = e instanceof SetupException
                    ? String.valueOf(e.getMessage())
                    : "The outbox table " + table.name() + " could not be checked: "
                            + NestedExceptionUtils.getMostSpecificCause(e) + ". The check will be repeated.";
            boolean unchecked = !(e instanceof SetupException);
            monitor.report(new OutboxMonitor.Problem(description, optional, unchecked));
            if (unchecked) {
                monitor.suspect();
            }
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (PlatformTransactionManager manager : managers) {
            if (manager instanceof ConfigurableTransactionManager configurable) {
                tracker.install(configurable);
            }
        }
    }

    @Override
    public void destroy() {
        if (dropTable && prepared) {
            table.drop();
        }
    }

    @Override
    public void add(String queue, EncodedPayload payload, SendOptions options) {
        if (unsupported != null) {
            throw new IllegalStateException(unsupported);
        }
        OutboxMonitor.Problem problem = monitor.problem();
        String refusal = optional ? monitor.refusal() : null;
        if (refusal != null) {
            monitor.messageAffected();
            relay.wake(); // to check again
            throw new IllegalStateException(refusal);
        }
        requireTransaction();
        if (!TransactionSynchronizationManager.getSynchronizations().contains(wakeRelay)) { // once per transaction
            requireRelayedTable();
        }
        table.insert(queue, payload, options);
        if (problem != null && problem.stopsRelay()) {
            monitor.messageAffected();
        }
        TransactionSynchronizationManager.registerSynchronization(wakeRelay);
    }

    private void requireRelayedTable() {
        OutboxLocation own = table.location();
        if (isRelayed(own)) {
            return;
        }
        relay.relocate(); // the DataSource may have switched all threads to a new primary
        if (!isRelayed(own)) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit would write to the table " + table.name() + " in "
                            + own + ", but the relay reads the one in " + table.relayLocation()
                            + ", so the message would never be sent:"
                            + " name a shared schema in raftqueue.outbox.table, or define an Outbox bean for a DataSource that routes between databases");
        }
    }

    /** A relay that has never reached its table is reported as a {@link #problem} instead. */
    private boolean isRelayed(OutboxLocation location) {
        OutboxLocation relayed = table.relayLocation();
        return relayed == null || relayed.hasSameTable(location);
    }

    private void requireTransaction() {
        if (!TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit needs a transaction: call it from a @Transactional method, or use send");
        }
        // After a transaction has completed, its listeners still see it as active, but without synchronization.
        CommitTracker.State state = TransactionSynchronizationManager.isSynchronizationActive()
                ? tracker.state()
                : CommitTracker.State.COMMITTED;
        boolean late = state == CommitTracker.State.JOINED_AFTER_COMPLETION;
        // Restoring auto-commit mode commits what a late method has written, including its message. JPA has restored it
        // by now, and nothing does if the pool turns it off.
        if (state == CommitTracker.State.COMMITTED
                || (late && !(table.database().autoCommit() && table.isInTransaction()))) {
            throw new IllegalTransactionStateException("sendOnCommit was called after its transaction had completed:"
                    + " call it earlier, such as in the phase BEFORE_COMMIT, or in a new transaction");
        }
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalTransactionStateException("sendOnCommit cannot write in a read-only transaction");
        }
        if (state == CommitTracker.State.FOREIGN || !table.isInTransaction()) {
            throw new IllegalTransactionStateException(
                    "sendOnCommit needs a transaction of the primary DataSource, but the current one belongs to another"
                            + " resource: call it from a @Transactional method of the primary one");
        }
        if (late && !warnedOfLateCall.getAndSet(true)) {
            LOG.warn("sendOnCommit was called by a method that joined a completed transaction, so its message is sent"
                    + " even if the method fails: give the method the propagation REQUIRES_NEW");
        }
    }

    /** Returns why messages cannot be stored or relayed, with the remedy, or null. */
    @Nullable
    public String problem() {
        OutboxMonitor.Problem problem = monitor.problem();
        return problem == null ? unsupported : problem.description();
    }

    /** Whether a message was refused or is waiting because of the {@link #problem}. */
    public boolean isFailing() {
        return monitor.problem() != null && monitor.affectsMessages();
    }

    /** See {@link OutboxRelay#waiting}. */
    public Map<String, String> waiting() {
        return relay.waiting();
    }

    public double pending() {
        return hasTable() ? table.count(false) : 0;
    }

    public double parked() {
        return hasTable() ? table.count(true) : 0;
    }

    private boolean hasTable() {
        return unsupported == null && (prepared || monitor.problem() == null);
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
