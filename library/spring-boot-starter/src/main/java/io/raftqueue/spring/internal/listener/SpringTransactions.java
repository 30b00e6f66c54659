package io.raftqueue.spring.internal.listener;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.spi.JobTransactions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Defers the progress of one delivery until Spring has committed the transaction in which it was reported. It uses transaction
 * synchronization, so it needs no particular transaction manager. Thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // threads and resources are told apart by identity
final class SpringTransactions implements JobTransactions {
    /** The open transactions in which the handler has read its checkpoint or reported progress, the outermost first. */
    @GuardedBy("this")
    private final List<Transaction> open = new ArrayList<>();

    @GuardedBy("this")
    private @Nullable Runnable deferredReturn;

    @Override
    public synchronized void onCheckpointRead() {
        var unused = current(); // records the transaction now, because Spring hides it while an inner one runs
    }

    @Override
    public synchronized boolean deferProgress(Runnable store) {
        Transaction current = current();
        Transaction outer = null;
        for (Transaction each : open) {
            if (each != current && each.coversThisThread()) {
                outer = each;
            }
        }
        if (current != null) {
            current.store = store;
            current.outer = outer;
        } else if (outer != null) {
            outer.store = store;
        }
        return current != null || outer != null;
    }

    @Override
    public synchronized boolean deferReturn(Runnable settle) {
        if (hasDeferredProgress()) {
            deferredReturn = settle;
        }
        return deferredReturn != null;
    }

    @GuardedBy("this")
    private boolean hasDeferredProgress() {
        return open.stream().anyMatch(each -> each.store != null);
    }

    /** Returns this thread's transaction, or null if it has none that can write. */
    @GuardedBy("this")
    private @Nullable Transaction current() {
        if (!TransactionSynchronizationManager.isSynchronizationActive()
                || !TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            return null;
        }
        for (Transaction each : open) {
            if (each.thread == Thread.currentThread() && !each.suspended) {
                return each;
            }
        }
        var transaction = new Transaction();
        TransactionSynchronizationManager.registerSynchronization(transaction);
        open.add(transaction);
        return transaction;
    }

    /** Stores or discards the transaction's progress. Returns the deferred nack or release, if no other progress is deferred. */
    private synchronized @Nullable Runnable complete(Transaction transaction, boolean committed) {
        open.remove(transaction);
        Runnable store = transaction.store;
        if (committed && store != null) {
            if (transaction.outer == null) {
                store.run();
            } else {
                transaction.outer.store = store;
            }
        }
        Runnable settle = hasDeferredProgress() ? null : deferredReturn;
        if (settle != null) {
            deferredReturn = null;
        }
        return settle;
    }

    private final class Transaction implements TransactionSynchronization {
        final Thread thread = Thread.currentThread();

        /** The holders of its connections and sessions, by their factories. */
        private final Map<Object, Object> resources = Map.copyOf(TransactionSynchronizationManager.getResourceMap());

        /** The value of {@link #store} at each savepoint. Weak, because Spring does not report the release of a savepoint. */
        private final Map<Object, @Nullable Runnable> savepoints = new WeakHashMap<>();

        /** Stores the latest progress that was reported in this transaction; null if there is none. */
        volatile @Nullable Runnable store;

        /** The transaction that must also commit before that progress counts, or null. */
        @Nullable
        Transaction outer;

        boolean suspended;

        /**
         * Whether progress that this thread reports now may include the work of this transaction. That is so if the transaction has
         * earlier progress, or if an inner transaction of another resource has left its connection in use.
         */
        boolean coversThisThread() {
            return thread == Thread.currentThread()
                    && (store != null
                            || resources.entrySet().stream()
                                    .anyMatch(each -> TransactionSynchronizationManager.getResource(each.getKey())
                                            == each.getValue()));
        }

        @Override
        public void suspend() {
            suspended = true;
        }

        @Override
        public void resume() {
            suspended = false;
        }

        @Override
        public void savepoint(Object savepoint) {
            savepoints.put(savepoint, store);
        }

        @Override
        public void savepointRollback(Object savepoint) {
            store = savepoints.get(savepoint);
        }

        @Override
        public void afterCompletion(int status) {
            Runnable settle = complete(this, status == STATUS_COMMITTED);
            if (settle != null) {
                settle.run();
            }
        }
    }
}
