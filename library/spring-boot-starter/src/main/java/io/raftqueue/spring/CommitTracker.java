package io.raftqueue.spring;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether the current transaction has committed. Spring still reports it as active in {@code afterCommit}
 * callbacks, but nothing commits what they write.
 */
final class CommitTracker implements TransactionExecutionListener {
    private CommitTracker() {}

    static void install(ConfigurableTransactionManager manager) {
        // A copy, because other threads may be iterating over the listeners.
        List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
        listeners.add(new CommitTracker());
        manager.setTransactionExecutionListeners(listeners);
    }

    static boolean hasCommitted() {
        return TransactionSynchronizationManager.getSynchronizations().stream()
                .anyMatch(synchronization -> synchronization instanceof Marker marker && marker.committed);
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure == null
                && transaction.isNewTransaction()
                && TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new Marker());
        }
    }

    private static final class Marker implements TransactionSynchronization {
        boolean committed;

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void afterCommit() {
            committed = true;
        }
    }
}
