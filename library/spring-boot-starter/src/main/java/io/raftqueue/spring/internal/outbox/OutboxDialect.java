package io.raftqueue.spring.internal.outbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionDefinition;

/**
 * What the outbox does differently on each database. Its connections are the application's, and a pooler such as
 * PgBouncer gives a session to other clients after each transaction, so no setting may outlast one. A load-balancing
 * driver leaves its session at {@link Connection#commit} and {@link Connection#rollback}, so neither may be called while
 * that session has a changed setting.
 */
interface OutboxDialect {
    /** Returns null for a database that is not supported. Either of the two drivers may call MariaDB "MySQL". */
    static @Nullable OutboxDialect of(String productName) {
        return switch (productName) {
            case "PostgreSQL" -> new Postgres();
            case "H2" -> new H2();
            case "MySQL", "MariaDB" -> new MySqlDialect();
            default -> null;
        };
    }

    /** The resource that creates the table. */
    default String script() {
        return "outbox.sql";
    }

    /**
     * Whether the application starts without a table, and {@code sendOnCommit} refuses while the outbox has a problem.
     * Otherwise the startup needs the table, and rows wait in it until the problem is corrected.
     */
    default boolean isOptional() {
        return false;
    }

    /** The isolation level to request through JDBC, which sets it for the session. */
    default int sessionIsolation() {
        return TransactionDefinition.ISOLATION_DEFAULT;
    }

    /**
     * Makes the transaction that begins on this connection READ COMMITTED, and limits how long the relay and the
     * database wait for each other. Otherwise either waits for a peer that has frozen or lost power until TCP notices,
     * which can take hours.
     *
     * @param undo is told how to restore each setting that the end of the transaction does not
     */
    void begin(Connection connection, Duration timeout, Undo undo) throws SQLException;

    /** Ends the transaction on the session on which it began, and stays on that session. */
    default void end(Connection connection, boolean commit) throws SQLException {
        if (commit) {
            connection.commit();
        } else {
            connection.rollback();
        }
    }

    /** Returns the statement that deletes this many rows by their {@code seq}. */
    default String delete(String table, int rows) {
        return "DELETE FROM " + table + " WHERE seq IN (" + String.join(", ", Collections.nCopies(rows, "?")) + ")";
    }

    /** Returns the columns, in lower case, for which an index has the rows in the order of that column and {@code seq}. */
    List<String> indexedColumns(JdbcTemplate jdbc, String table);

    /** Returns the hints that follow the table's name to make a query read an index, by the {@code ORDER BY} list of that index. */
    default Map<String, String> indexHints(JdbcTemplate jdbc, String table) {
        return Map.of();
    }

    /** Returns the statement that adds an index, if possible without blocking the application. */
    String addIndex(String table, OutboxIndex index);

    /** Returns how a query names the column of {@link OutboxIndex#TENANTS}. */
    default String indexedTenant() {
        return OutboxIndex.TENANTS.column;
    }

    /** Returns the clause of {@code ALTER TABLE} that adds the column of {@link OutboxIndex#TENANTS}. */
    static String addTenantColumn() {
        return " ADD COLUMN " + OutboxIndex.TENANTS.column + " VARCHAR(128) GENERATED ALWAYS AS "
                + OutboxCandidate.TENANT;
    }

    /** Returns a query for the server and the schema of an {@link OutboxLocation}. */
    String locate(String table);

    /** Returns an expression for the schema that the table's name has, or else the given expression. */
    static String schemaOf(String table, String current) {
        int dot = table.indexOf('.');
        return dot < 0 ? current : "'" + table.substring(0, dot) + "'";
    }

    /** Makes the current transaction read in the order of an index, instead of scanning the table or sorting. */
    default void preferIndexOrder(JdbcTemplate jdbc) {}

    /** Returns what is stored in the column {@code order_key}. */
    default String orderKey(String key) {
        return key;
    }

    /** Returns what is stored in the column {@code options}. */
    default String options(String json) {
        return json;
    }

    /** Throws if the database would not take a row with this much content. */
    default void checkSize(JdbcTemplate jdbc, String queue, long bytes) {}

    /** Returns why the table would accept rows but not keep the guarantees, with the remedy, or null. */
    default @Nullable String flawOf(JdbcTemplate jdbc, String table) {
        return null;
    }

    /** Collects what must run on a connection after its transaction. */
    interface Undo {
        void add(Step step);
    }

    /** Restores one setting. */
    interface Step {
        void run(Connection connection) throws SQLException;
    }

    /** Sets the timeout of the driver's socket, and returns it in milliseconds. */
    static int limitNetworkWait(Connection connection, Duration timeout, Undo undo) throws SQLException {
        int millis = (int) Math.min(timeout.toMillis(), Integer.MAX_VALUE);
        int previous = connection.getNetworkTimeout();
        undo.add(pooled -> pooled.setNetworkTimeout(Runnable::run, previous)); // not every pool resets it
        connection.setNetworkTimeout(Runnable::run, millis);
        return millis;
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** PostgreSQL can set the isolation level and the idle timeout for a single transaction. */
    final class Postgres implements OutboxDialect {
        @Override
        public void begin(Connection connection, Duration timeout, Undo undo) throws SQLException {
            int millis = limitNetworkWait(connection, timeout, undo);
            connection.commit(); // a pool's test query may have begun a transaction, which fixes the level
            execute(connection, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            execute(connection, "SET LOCAL idle_in_transaction_session_timeout = " + millis);
        }

        @Override
        public List<String> indexedColumns(JdbcTemplate jdbc, String table) {
            return jdbc.query(
                    "SELECT pg_get_indexdef(indexrelid, 1, true) FROM pg_index WHERE indrelid = '" + table
                            + "'::regclass AND indisvalid AND pg_get_indexdef(indexrelid, 2, true) = 'seq'",
                    (result, number) -> result.getString(1).contains(OutboxRow.TENANT_PREFIX)
                            ? OutboxIndex.TENANTS.column
                            : result.getString(1));
        }

        @Override
        public String addIndex(String table, OutboxIndex index) {
            return "CREATE INDEX CONCURRENTLY ON " + table + " ("
                    + (index == OutboxIndex.TENANTS ? indexedTenant() : index.column) + ", seq)";
        }

        /** An index on an expression needs no column, for which PostgreSQL would rewrite the table. */
        @Override
        public String indexedTenant() {
            return OutboxCandidate.TENANT;
        }

        /** Different search paths can lead to one table. */
        @Override
        public String locate(String table) {
            return "SELECT 'server started at ' || floor(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,"
                    + " current_database() || '.' || relnamespace::regnamespace FROM pg_class WHERE oid = '" + table
                    + "'::regclass";
        }

        /** The statistics and the cached plans of an outbox are those of an empty table, which is quickly scanned and sorted. */
        @Override
        public void preferIndexOrder(JdbcTemplate jdbc) {
            // A plan that needs a disabled step counts as so costly that PostgreSQL 11 and later would compile it each
            // time.
            jdbc.execute("SELECT set_config('enable_sort', 'off', true), set_config('enable_seqscan', 'off', true),"
                    + " CASE WHEN current_setting('jit', true) IS NOT NULL THEN set_config('jit', 'off', true) END");
        }
    }

    /** H2 sets the isolation level only for a whole session, which no pooler shares. Spring restores the level. */
    final class H2 implements OutboxDialect {
        @Override
        public int sessionIsolation() {
            return TransactionDefinition.ISOLATION_READ_COMMITTED;
        }

        @Override
        public void begin(Connection connection, Duration timeout, Undo undo) {}

        /** The case in which H2 stores names depends on its settings. */
        @Override
        public List<String> indexedColumns(JdbcTemplate jdbc, String table) {
            return jdbc.queryForList(
                    "SELECT MAX(CASE ORDINAL_POSITION WHEN 1 THEN LOWER(COLUMN_NAME) END)"
                            + " FROM INFORMATION_SCHEMA.INDEX_COLUMNS WHERE UPPER(?) IN (UPPER(TABLE_SCHEMA || '.'"
                            + " || TABLE_NAME), CASE TABLE_SCHEMA WHEN CURRENT_SCHEMA THEN UPPER(TABLE_NAME) END)"
                            + " AND (ORDINAL_POSITION = 1 OR ORDINAL_POSITION = 2 AND UPPER(COLUMN_NAME) = 'SEQ')"
                            + " GROUP BY INDEX_NAME HAVING COUNT(*) = 2",
                    String.class,
                    table);
        }

        @Override
        public String addIndex(String table, OutboxIndex index) {
            return (index == OutboxIndex.TENANTS ? "ALTER TABLE " + table + addTenantColumn() + "; " : "")
                    + "CREATE INDEX ON " + table + " (" + index.column + ", seq)";
        }

        @Override
        public String locate(String table) {
            return "SELECT COALESCE(DATABASE_PATH(), 'in memory'), CURRENT_CATALOG || '.' || "
                    + schemaOf(table, "CURRENT_SCHEMA");
        }
    }
}
