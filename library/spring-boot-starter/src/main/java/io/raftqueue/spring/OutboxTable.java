package io.raftqueue.spring;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The SQL of the outbox. Relays coordinate through row locks alone, which the database releases when an instance dies.
 * There is no cursor: transactions commit out of {@code seq} order, so a cursor would skip rows.
 */
final class OutboxTable {
    private static final String DEFAULT_NAME = "raftqueue_outbox";
    private static final String COLUMNS = "seq, id, queue, order_key, content_type, payload, options";
    private static final int CREATE_ATTEMPTS = 3;

    private final String name;
    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;
    private final Duration idleTimeout;
    private volatile @Nullable String databaseName;

    /** @param idleTimeout how long a relay may be silent before it loses its row locks */
    OutboxTable(DataSource dataSource, String name, Duration idleTimeout) {
        if (!name.matches("([A-Za-z_]\\w*\\.)?[A-Za-z_]\\w*")) {
            throw new SetupException(
                    "raftqueue.outbox.table is \"" + name + "\".",
                    "Use letters, digits and underscores, as in outbox or shop.outbox.");
        }
        this.name = name;
        this.idleTimeout = idleTimeout;
        this.dataSource = dataSource;
        this.jdbc = new JdbcTemplate(dataSource);
        this.transactions = new TransactionTemplate(new JdbcTransactionManager(dataSource));
        transactions.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
    }

    String databaseName() {
        String known = databaseName;
        if (known == null) {
            known = Objects.requireNonNull(jdbc.execute((ConnectionCallback<String>)
                    connection -> connection.getMetaData().getDatabaseProductName()));
            databaseName = known;
        }
        return known;
    }

    /** Makes sure that the table exists. If it does, no DDL runs, so the user needs no privilege for it. */
    void prepare(boolean create) {
        DataAccessException failure = null;
        // PostgreSQL fails all but one of several concurrent CREATE TABLE IF NOT EXISTS, once that one has committed.
        for (int attempt = 0; !exists(); attempt++) {
            if (!create || attempt == CREATE_ATTEMPTS) {
                throw new SetupException(
                        "The outbox table " + name + " is missing or not usable"
                                + (failure == null
                                        ? "."
                                        : ": " + failure.getMostSpecificCause().getMessage()),
                        "Create it with the script io/raftqueue/spring/outbox.sql in the starter's jar. If the"
                                + " application does not use sendOnCommit, set raftqueue.outbox.enabled=false.",
                        failure);
            }
            try {
                transactions.executeWithoutResult(
                        status -> new ResourceDatabasePopulator(script()).execute(dataSource));
            } catch (DataAccessException e) {
                failure = e;
            }
        }
    }

    private boolean exists() {
        try {
            jdbc.execute("SELECT " + COLUMNS + ", error FROM " + name + " WHERE 1 = 0");
            return true;
        } catch (BadSqlGrammarException e) {
            return false;
        }
    }

    private ByteArrayResource script() {
        try {
            String script = new ClassPathResource("outbox.sql", OutboxTable.class)
                    .getContentAsString(StandardCharsets.UTF_8)
                    .replaceAll(DEFAULT_NAME + "\\b", name)
                    .replace(DEFAULT_NAME + "_order ON", name.substring(name.indexOf('.') + 1) + "_order ON");
            return new ByteArrayResource(script.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a statement of this thread would commit by itself. */
    boolean isAutoCommit() {
        return Boolean.TRUE.equals(jdbc.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit));
    }

    void insert(String queue, EncodedPayload payload, SendOptions options) {
        jdbc.update(
                "INSERT INTO " + name
                        + " (id, queue, order_key, content_type, payload, options) VALUES (?, ?, ?, ?, ?, ?)",
                options.key(),
                queue,
                OutboxRow.orderKeyOf(queue, options),
                payload.contentType(),
                payload.bytes(),
                OutboxRow.toJson(options));
    }

    long count(boolean parked) {
        return Objects.requireNonNull(jdbc.queryForObject(
                "SELECT COUNT(*) FROM " + name + " WHERE error IS " + (parked ? "NOT NULL" : "NULL"), Long.class));
    }

    /** Runs work in a transaction of its own, which holds the locks of {@link #claim}. */
    boolean inTransaction(BooleanSupplier work) {
        return Boolean.TRUE.equals(transactions.execute(status -> {
            // Otherwise a machine that freezes or loses power holds its rows until TCP keepalive notices, for hours.
            if (databaseName().equals("PostgreSQL")) {
                jdbc.execute("SET LOCAL idle_in_transaction_session_timeout = "
                        + Math.min(idleTimeout.toMillis(), Integer.MAX_VALUE));
            }
            return work.getAsBoolean();
        }));
    }

    /**
     * Locks rows that no other relay holds and that can be sent now, and returns them in order: up to {@code limit}
     * without a predecessor, and as many that follow them.
     */
    List<OutboxRow> claim(int limit, Set<String> excludedQueues) {
        List<OutboxRow> rows = new ArrayList<>(jdbc.query(
                "SELECT " + COLUMNS + " FROM " + name + " o WHERE error IS NULL"
                        + (excludedQueues.isEmpty() ? "" : " AND queue NOT IN " + placeholders(excludedQueues))
                        + " AND (order_key IS NULL OR NOT EXISTS (SELECT 1 FROM " + name + " earlier"
                        + " WHERE earlier.order_key = o.order_key AND earlier.seq < o.seq AND earlier.error IS NULL))"
                        + " ORDER BY seq LIMIT " + limit + " FOR UPDATE SKIP LOCKED",
                OutboxTable::row,
                excludedQueues.toArray()));
        rows.addAll(claimFollowers(rows, limit));
        rows.sort(Comparator.comparingLong(OutboxRow::seq));
        return rows;
    }

    /** Locks the rows behind the given heads, up to the first one of each order key that another relay holds. */
    private List<OutboxRow> claimFollowers(List<OutboxRow> heads, int limit) {
        Map<String, Long> headByKey = new HashMap<>();
        for (OutboxRow head : heads) {
            if (head.orderKey() != null) {
                headByKey.put(head.orderKey(), head.seq());
            }
        }
        if (headByKey.isEmpty()) {
            return List.of();
        }
        Map<Long, String> candidates = new LinkedHashMap<>();
        jdbc.query(
                "SELECT seq, order_key FROM " + name + " WHERE error IS NULL AND order_key IN "
                        + placeholders(headByKey.keySet()) + " ORDER BY seq LIMIT " + (headByKey.size() + limit),
                (RowCallbackHandler) result -> candidates.put(result.getLong(1), result.getString(2)),
                headByKey.keySet().toArray());
        candidates.keySet().removeAll(new HashSet<>(headByKey.values()));
        if (candidates.isEmpty()) {
            return List.of();
        }
        Map<Long, OutboxRow> locked = new HashMap<>();
        jdbc.query(
                        "SELECT " + COLUMNS + " FROM " + name + " WHERE error IS NULL AND seq IN "
                                + placeholders(candidates.keySet()) + " FOR UPDATE SKIP LOCKED",
                        OutboxTable::row,
                        candidates.keySet().toArray())
                .forEach(row -> locked.put(row.seq(), row));
        // Another relay can hold a follower that was the head before an earlier row was committed.
        Set<String> blocked = new HashSet<>();
        List<OutboxRow> followers = new ArrayList<>();
        candidates.forEach((seq, key) -> {
            OutboxRow row = locked.get(seq);
            if (row == null) {
                blocked.add(key);
            } else if (!blocked.contains(key)) {
                followers.add(row);
            }
        });
        return followers;
    }

    void delete(List<OutboxRow> rows) {
        jdbc.update(
                "DELETE FROM " + name + " WHERE seq IN " + placeholders(rows),
                rows.stream().map(OutboxRow::seq).toArray());
    }

    void park(OutboxRow row, String error) {
        jdbc.update("UPDATE " + name + " SET error = ? WHERE seq = ?", error.replace('\0', ' '), row.seq());
    }

    private static String placeholders(Collection<?> values) {
        return "(" + String.join(", ", Collections.nCopies(values.size(), "?")) + ")";
    }

    private static OutboxRow row(ResultSet result, int number) throws SQLException {
        return new OutboxRow(
                result.getLong("seq"),
                result.getString("id"),
                result.getString("queue"),
                result.getString("order_key"),
                result.getString("content_type"),
                result.getBytes("payload"),
                result.getString("options"));
    }
}
