package io.raftqueue.spring.internal.outbox;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether the current transaction will commit what is written to a {@link DataSource} now. Spring leaves the
 * connection bound, and reports a transaction as active, also after the commit and during an inner transaction of
 * another resource.
 */
@SuppressWarnings("ReferenceEquality") // connections and transactions are told apart by identity
final class CommitTracker {
    private final DataSource dataSource;

    /** The transaction that bound each connection holder. Weak, because callbacks run after its last notification. */
    private final Map<Object, Marker> owners = Collections.synchronizedMap(new WeakHashMap<>());

    @SuppressWarnings("ThreadLocalUsage") // set only while a transaction begins
    private final ThreadLocal<Object> boundBeforeBegin = new ThreadLocal<>();

    enum State {
        /** Nothing indicates that the transaction has completed, or belongs to another resource. */
        OPEN,
        /** The transaction has committed, and is running its callbacks. */
        COMMITTED,
        /** A callback has called a transactional method, which has joined the completed transaction. */
        JOINED_AFTER_COMPLETION,
        /** The connection belongs to an outer transaction, and the current one to another resource. */
        FOREIGN
    }

    CommitTracker(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    void install(ConfigurableTransactionManager manager) {
        // A copy, because other threads may be iterating over the listeners.
        List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
        listeners.add(new Listener(
                manager instanceof DataSourceTransactionManager jdbc && jdbc.getDataSource() == dataSource));
        manager.setTransactionExecutionListeners(listeners);
    }

    /** Returns the state of this thread's transaction, whose synchronization must be active. */
    State state() {
        Marker current = null;
        for (TransactionSynchronization synchronization : TransactionSynchronizationManager.getSynchronizations()) {
            if (synchronization instanceof Marker marker && marker.tracker == this) {
                current = marker;
            }
        }
        if (current != null && (current.completed || current.local)) {
            return current.completed ? State.COMMITTED : State.OPEN;
        }
        Object holder = boundHolder();
        Marker owner = holder == null ? null : owners.get(holder);
        if (holder == null || owner == null) {
            return State.OPEN;
        }
        if (owner.completed) {
            return current == null ? State.JOINED_AFTER_COMPLETION : State.FOREIGN;
        }
        return owner.suspended && !isJoinedAgain(owner, holder) && !isChained(owner) ? State.FOREIGN : State.OPEN;
    }

    /** Whether a transactional method that began within the other resource's transaction has joined the outer one. */
    private static boolean isJoinedAgain(Marker owner, Object holder) {
        return innermostMethod() instanceof DefaultTransactionStatus status
                && status != owner.suspendedIn
                && status.hasTransaction()
                && status.getTransaction() instanceof JdbcTransactionObjectSupport transaction
                && transaction.hasConnectionHolder()
                && transaction.getConnectionHolder() == holder;
    }

    /**
     * Whether the other resource's transaction was begun by a manager that combines several and ends them together, such
     * as Spring Data's {@code ChainedTransactionManager}. Only such a manager has a status of its own kind.
     */
    private static boolean isChained(Marker owner) {
        TransactionStatus status = innermostMethod();
        return status != null && status != owner.suspendedIn && !(status instanceof DefaultTransactionStatus);
    }

    private static @Nullable TransactionStatus innermostMethod() {
        try {
            return TransactionAspectSupport.currentTransactionStatus();
        } catch (NoTransactionException e) {
            return null;
        }
    }

    private @Nullable Object boundHolder() {
        return TransactionSynchronizationManager.getResource(dataSource);
    }

    private final class Listener implements TransactionExecutionListener {
        private final boolean managesDataSource;

        Listener(boolean managesDataSource) {
            this.managesDataSource = managesDataSource;
        }

        @Override
        public void beforeBegin(TransactionExecution transaction) {
            Object holder = boundHolder();
            if (holder != null) {
                boundBeforeBegin.set(holder);
            }
        }

        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            Object before = boundBeforeBegin.get();
            boundBeforeBegin.remove();
            if (failure != null
                    || !transaction.isNewTransaction()
                    || !TransactionSynchronizationManager.isSynchronizationActive()) {
                return;
            }
            Object holder = boundHolder();
            boolean bound = holder != null && holder != before;
            var marker = new Marker(CommitTracker.this, bound || managesDataSource);
            TransactionSynchronizationManager.registerSynchronization(marker);
            if (bound) {
                owners.put(holder, marker);
            }
        }
    }

    /** The state of one transaction. Only its thread uses it. */
    private static final class Marker implements TransactionSynchronization {
        final CommitTracker tracker;

        /** Whether the transaction is one of the tracker's DataSource. */
        final boolean local;

        boolean completed;
        boolean suspended;

        @Nullable
        TransactionStatus suspendedIn;

        Marker(CommitTracker tracker, boolean local) {
            this.tracker = tracker;
            this.local = local;
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void suspend() {
            suspended = true;
            suspendedIn = innermostMethod();
        }

        @Override
        public void resume() {
            suspended = false;
            suspendedIn = null; // it refers to the holder, which is the weak key of this marker
        }

        @Override
        public void afterCommit() {
            completed = true;
        }

        @Override
        public void afterCompletion(int status) {
            completed = true;
        }
    }
}
