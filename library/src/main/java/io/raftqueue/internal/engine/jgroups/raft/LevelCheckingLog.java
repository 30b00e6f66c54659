package io.raftqueue.internal.engine.jgroups.raft;

import java.util.function.Supplier;
import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.jgroups.logging.LogFactory;
import org.jgroups.logging.Slf4jLogImpl;

/**
 * JGroups' SLF4J adapter formats a message even if its level is off, and jgroups-raft traces every append, response and
 * vote. That would take 8% of the CPU time of a single send, and delay the first election of a JVM.
 */
final class LevelCheckingLog extends Slf4jLogImpl {

    private static final CustomLogFactory FACTORY = new CustomLogFactory() {
        @Override
        public Log getLog(Class<?> owner) {
            return getLog(owner.getName());
        }

        @Override
        public Log getLog(String category) {
            return new LevelCheckingLog(category);
        }
    };

    private LevelCheckingLog(String category) {
        super(category);
    }

    /**
     * Creates a protocol that uses this log instead of that adapter. A protocol takes its log from the JVM's one factory
     * and cannot be given another, so the factory is replaced meanwhile. Other threads get equivalent logs from it.
     */
    static synchronized <T> T usedBy(Supplier<T> constructor) {
        if (LogFactory.getCustomLogFactory() != null
                || LogFactory.getLog(LevelCheckingLog.class).getClass() != Slf4jLogImpl.class) {
            return constructor.get();
        }
        LogFactory.setCustomLogFactory(FACTORY);
        try {
            return constructor.get();
        } finally {
            if (FACTORY.equals(LogFactory.getCustomLogFactory())) {
                LogFactory.setCustomLogFactory(null);
            }
        }
    }

    @Override
    public void trace(String format, Object... arguments) {
        if (isTraceEnabled()) {
            super.trace(format, arguments);
        }
    }

    @Override
    public void debug(String format, Object... arguments) {
        if (isDebugEnabled()) {
            super.debug(format, arguments);
        }
    }
}
