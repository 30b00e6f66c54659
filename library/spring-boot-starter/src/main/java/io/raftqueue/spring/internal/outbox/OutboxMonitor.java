package io.raftqueue.spring.internal.outbox;

import io.raftqueue.spring.internal.support.Loggers;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;

/**
 * Knows why the outbox table cannot be used, such as for a missing privilege. It tries the outbox's statements at
 * startup, after the relay has failed, and for as long as there is a problem, so a correction needs no restart.
 */
public final class OutboxMonitor {
    private static final Logger LOG = Loggers.of(OutboxMonitor.class);
    private static final long URGENT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Drivers and servers log each failed statement, also for an application that never uses the outbox. */
    private static final long IDLE_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final Set<String> DENIED_STATES = Set.of("42501", "90096"); // PostgreSQL, H2
    private static final Set<Integer> MYSQL_DENIED = Set.of(1044, 1142, 1143);
    private static final String POSTGRES_LOCK_TIMEOUT = "55P03";
    private static final int MYSQL_LOCK_TIMEOUT = 1205;
    private static final int MYSQL_SYNTAX = 1064;
    private static final int MYSQL_STATEMENT_LOG = 1665;

    private final OutboxTable table;
    private volatile @Nullable Problem problem;
    private volatile boolean affectsMessages;
    private volatile boolean suspect;
    private volatile long lastCheck = System.nanoTime();

    /**
     * @param description the cause and the remedy
     * @param passing whether it may end by itself, so that the last check says nothing about the next message. Every
     *     problem may, unless it is known to need a correction
     */
    record Problem(String description, boolean stopsRelay, boolean passing) {}

    public OutboxMonitor(OutboxTable table) {
        this.table = table;
    }

    @Nullable
    Problem problem() {
        return problem;
    }

    /**
     * Returns why a message must not be added, or null. During a passing problem, the insert decides. Only a flaw would
     * let it succeed wrongly, so the caller's transaction looks for one.
     */
    @Nullable
    String refusal() {
        Problem known = problem;
        if (known == null) {
            return null;
        }
        if (!known.passing()) {
            return known.description();
        }
        String flaw = table.flaw();
        return flaw == null ? null : problem(flaw, true, false).description();
    }

    /** Whether a message was refused or is waiting because of the problem. */
    boolean affectsMessages() {
        return affectsMessages;
    }

    void messageAffected() {
        affectsMessages = true;
    }

    /** Asks for a check, because a statement has failed. */
    void suspect() {
        suspect = true;
    }

    /** Checks the table if that is due, and returns whether the relay can work. */
    boolean allowsRelay() {
        long interval = suspect || affectsMessages ? URGENT_INTERVAL_NANOS : IDLE_INTERVAL_NANOS;
        if ((suspect || problem != null) && System.nanoTime() - lastCheck >= interval) {
            check();
        }
        Problem known = problem;
        return known == null || !known.stopsRelay();
    }

    /** Throws if the database does not answer, which says nothing about the table. */
    void check() {
        lastCheck = System.nanoTime();
        Problem found = inspect();
        suspect = false;
        report(found);
        if (found != null && found.stopsRelay() && hasRows()) {
            affectsMessages = true;
        }
    }

    void report(@Nullable Problem found) {
        Problem previous = problem;
        problem = found;
        if (found == null) {
            affectsMessages = false;
            if (previous != null) {
                LOG.info("the outbox table {} is usable now", table.name());
            }
        } else if (previous == null || previous.stopsRelay() != found.stopsRelay()) {
            LOG.warn("{}", found.description());
        }
    }

    private @Nullable Problem inspect() {
        boolean stopsRelay = true;
        try {
            String flaw = table.flaw(); // first, so that a passing problem does not hide it
            if (flaw != null) {
                return problem(flaw, true, false);
            }
            table.tryRelaying();
            stopsRelay = false;
            table.tryWriting();
            return null;
        } catch (DataAccessResourceFailureException | TransientDataAccessException | RecoverableDataAccessException e) {
            throw e;
        } catch (DataAccessException e) {
            Throwable cause = e.getMostSpecificCause();
            if (cause instanceof SQLException sql && isLockTimeout(sql)) {
                throw e;
            }
            // A missing table, column or privilege, or a server that is too old, is "bad grammar" to Spring.
            boolean lasting = e instanceof BadSqlGrammarException
                    || (cause instanceof SQLException sql && sql.getErrorCode() == MYSQL_STATEMENT_LOG);
            return problem(cause.getMessage() + ". " + remedy(cause), stopsRelay, !lasting);
        }
    }

    /** The drivers of PostgreSQL and MariaDB do not mark it as transient. */
    private static boolean isLockTimeout(SQLException e) {
        return e.getErrorCode() == MYSQL_LOCK_TIMEOUT || POSTGRES_LOCK_TIMEOUT.equals(e.getSQLState());
    }

    private Problem problem(String causeAndRemedy, boolean stopsRelay, boolean passing) {
        return new Problem(
                "The outbox table " + table.name() + " is not usable: " + causeAndRemedy
                        + " If the application does not use sendOnCommit, set raftqueue.outbox.enabled=false.",
                stopsRelay,
                passing);
    }

    private String remedy(Throwable cause) {
        if (cause instanceof SQLException sql) {
            if (DENIED_STATES.contains(Objects.toString(sql.getSQLState(), ""))
                    || MYSQL_DENIED.contains(sql.getErrorCode())) {
                return "Run GRANT SELECT, INSERT, UPDATE, DELETE ON " + table.name() + " TO the application's user.";
            }
            if (sql.getErrorCode() == MYSQL_SYNTAX) {
                return "It needs MySQL 8.0 or MariaDB 10.6 or later, and a name that is not a reserved word.";
            }
            if (sql.getErrorCode() == MYSQL_STATEMENT_LOG) {
                return "Set binlog_format to ROW or MIXED.";
            }
        }
        return "It must be writable, and as in the script " + table.scriptPath() + " in the starter's jar.";
    }

    private boolean hasRows() {
        try {
            return table.count(false) > 0;
        } catch (DataAccessException e) {
            LOG.debug("the outbox rows cannot be counted", e);
            return false;
        }
    }
}
