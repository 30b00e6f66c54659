package io.raftqueue.spring.internal.outbox;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;

/** The outbox on MySQL and MariaDB, through the driver of either. */
final class MySqlDialect implements OutboxDialect {
    /** An upper bound for the bytes of an INSERT beside its content: the SQL text, the key, the queue and the order key. */
    private static final int STATEMENT_BYTES = 2_048;

    /** A statement up to this size is sent without asking the server for its limit: servers allow 16 MB or more by default. */
    private static final int UNCHECKED_BYTES = 64 << 10;

    @Override
    public String script() {
        return "outbox-mysql.sql";
    }

    @Override
    public boolean isOptional() {
        return true;
    }

    /** Under REPEATABLE READ, the default, the relay would lock the gaps into which the application inserts. */
    @Override
    public void begin(Connection connection, Duration timeout, Undo undo) throws SQLException {
        int millis = OutboxDialect.limitNetworkWait(connection, timeout, undo);
        end(connection, false); // a pool's test query may have begun a transaction, which fixes the level
        try (Statement statement = connection.createStatement()) {
            try (ResultSet result = statement.executeQuery("SELECT @@wait_timeout, @@sql_safe_updates")) {
                result.next();
                String restore = setSession(result.getLong(1), result.getLong(2));
                undo.add(pooled -> OutboxDialect.execute(pooled, restore));
            }
            statement.execute(setSession(Math.max(1, millis / 1_000), 0));
            statement.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            // That level is for the next transaction, which would be the application's if ours touched no table.
            statement.execute("START TRANSACTION");
        }
    }

    /** With {@code jdbc:mysql:loadbalance}, the methods of JDBC switch to another session, and statements do not. */
    @Override
    public void end(Connection connection, boolean commit) throws SQLException {
        OutboxDialect.execute(connection, commit ? "COMMIT" : "ROLLBACK");
    }

    /**
     * MySQL can limit an idle transaction only by limiting its session. The safe-updates mode takes the list of keys in
     * {@link #delete} for a table scan, and refuses it.
     */
    private static String setSession(long idleSeconds, long safeUpdates) {
        return "SET SESSION wait_timeout = " + idleSeconds + ", SESSION sql_safe_updates = " + safeUpdates;
    }

    /**
     * Looks up each row by its key. For {@code seq IN (...)} the optimizer scans a small table, and a scan waits for
     * every row that another relay holds or that the application has not yet committed.
     */
    @Override
    public String delete(String table, int rows) {
        return "DELETE " + table + " FROM (SELECT ? AS sent_seq" + " UNION ALL SELECT ?".repeat(rows - 1)
                + ") AS raftqueue_sent STRAIGHT_JOIN " + table + " FORCE INDEX (PRIMARY) ON seq = sent_seq";
    }

    /** A digest, because collations ignore case, accents or trailing spaces. A collision only orders more rows. */
    @Override
    public String orderKey(String key) {
        return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** Only ASCII, because a connection or a column that is not utf8mb4 replaces what it cannot encode. */
    @Override
    public String options(String json) {
        var ascii = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c < 0x80) {
                ascii.append(c);
            } else {
                ascii.append("\\u").append(HexFormat.of().toHexDigits(c));
            }
        }
        return ascii.toString();
    }

    /** The server answers a statement that is too large by closing the connection, with the caller's transaction. */
    @Override
    public void checkSize(JdbcTemplate jdbc, String queue, long bytes) {
        long needed = 2 * bytes + STATEMENT_BYTES; // a driver may escape every byte
        if (needed <= UNCHECKED_BYTES) {
            return;
        }
        long limit = Objects.requireNonNull(jdbc.queryForObject("SELECT @@max_allowed_packet", Long.class));
        if (needed > limit) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    "the message for queue " + queue + " has " + bytes
                            + " bytes with its headers, too many for the database's max_allowed_packet of " + limit
                            + "; it was not sent: send a reference, or raise max_allowed_packet to at least " + needed);
        }
    }

    /** InnoDB appends the primary key to every index. */
    @Override
    public List<String> indexedColumns(JdbcTemplate jdbc, String table) {
        return jdbc.query(
                "SELECT LOWER(GROUP_CONCAT(COALESCE(column_name, '') ORDER BY seq_in_index)) FROM information_schema.statistics"
                        + where(table) + " GROUP BY index_name HAVING MAX(sub_part) IS NULL",
                (result, number) -> result.getString(1).replaceFirst(",seq$", ""));
    }

    /** With the statistics of an empty table, the optimizer sorts the whole backlog instead of reading the start of an index. */
    @Override
    public Map<String, String> indexHints(JdbcTemplate jdbc, String table) {
        Map<String, String> orders = new HashMap<>();
        for (Map<String, Object> column : jdbc.queryForList(
                "SELECT * FROM information_schema.statistics" + where(table) + " ORDER BY seq_in_index")) {
            // A hint for an index that is invisible (MySQL) or ignored (MariaDB) is an error.
            if (!"NO".equals(column.get("is_visible"))
                    && !"YES".equals(column.get("ignored"))
                    && column.get("sub_part") == null) {
                orders.merge(
                        String.valueOf(column.get("index_name")),
                        String.valueOf(column.get("column_name")).toLowerCase(Locale.ROOT),
                        (earlier, next) -> earlier + ", " + next);
            }
        }
        Map<String, String> hints = new HashMap<>();
        orders.forEach((index, order) -> hints.put(order, " FORCE INDEX (`" + index.replace("`", "``") + "`)"));
        hints.remove("seq"); // the table itself has this order
        return hints;
    }

    @Override
    public String addIndex(String table, OutboxIndex index) {
        return "ALTER TABLE " + table
                + (index == OutboxIndex.TENANTS ? OutboxDialect.addTenantColumn() + " VIRTUAL," : "") + " ADD INDEX ("
                + index.column + ", seq)";
    }

    @Override
    public String locate(String table) {
        return "SELECT CONCAT(@@hostname, ':', @@port), " + OutboxDialect.schemaOf(table, "DATABASE()");
    }

    /** Returns the WHERE clause that selects the table in {@code information_schema}. */
    private static String where(String table) {
        int dot = table.indexOf('.');
        return " WHERE table_schema = " + OutboxDialect.schemaOf(table, "DATABASE()") + " AND table_name = '"
                + table.substring(dot + 1) + "'";
    }

    @Override
    public @Nullable String flawOf(JdbcTemplate jdbc, String table) {
        String where = where(table);
        List<String> engines = jdbc.query(
                "SELECT engine FROM information_schema.tables" + where,
                (result, number) -> Objects.requireNonNullElse(result.getString(1), "a view"));
        for (String engine : engines) {
            if (!engine.equalsIgnoreCase("InnoDB")) {
                return "it uses " + engine + ", but needs the transactions and row locks of InnoDB. Run ALTER TABLE "
                        + table + " ENGINE = InnoDB.";
            }
        }
        // Without a strict sql_mode, a value that is too long is cut off without an error.
        boolean narrow = !jdbc.queryForList("SELECT column_name FROM information_schema.columns" + where
                        + " AND (column_name = 'payload' AND data_type <> 'longblob'"
                        + " OR column_name = 'options' AND data_type <> 'longtext')")
                .isEmpty();
        return narrow
                ? "its columns cannot hold every message. Run ALTER TABLE " + table
                        + " MODIFY payload LONGBLOB NOT NULL, MODIFY options LONGTEXT NOT NULL."
                : null;
    }
}
