package io.raftqueue.spring.internal.outbox;

import static io.raftqueue.spring.internal.outbox.OutboxCandidate.TENANT_KEY;
import static io.raftqueue.spring.internal.outbox.OutboxCandidate.inOrder;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.SetupException;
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
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The SQL of the outbox. Relays coordinate through row locks alone, which the database releases when an instance dies.
 * There is no cursor: transactions commit out of {@code seq} order, so a cursor would skip rows.
 */
public final class OutboxTable {
    private static final Logger LOG = Loggers.of(OutboxTable.class);
    private static final String DEFAULT_NAME = "raftqueue_outbox";
    private static final String COLUMNS = "seq, id, queue, order_key, content_type, payload, options";
    private static final String WRITTEN_COLUMNS = "id, queue, order_key, content_type, payload, options";
    private static final int CREATE_ATTEMPTS = 3;

    /** The {@code seq} of no row, for trying a statement. */
    private static final long NO_ROW = -1;

    /** Stays below the limit on bind parameters. A relay that finds this many rows taken is not needed. */
    private static final int MAX_SKIPPED = 10_000;

    private final String name;
    private final DataSource dataSource;
    private final JdbcTemplate jdbc;
    private final Manager manager;
    private final Duration idleTimeout;
    private final OutboxShares shares = new OutboxShares(this);
    private final Set<OutboxIndex> advised = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Database database;
    private volatile Set<String> indexedColumns = Set.of();
    private volatile Map<String, String> indexHints = Map.of();
    private volatile @Nullable OutboxLocation relayLocation;

    /** The queue after which the next search by queue begins, so that the queues take turns. */
    private volatile String lastServed = "";

    /**
     * @param dialect null if the database is not supported
     * @param autoCommit whether connections are in auto-commit mode outside a transaction
     */
    record Database(String name, @Nullable OutboxDialect dialect, boolean autoCommit) {}

    /**
     * Creates a handle for the table of this name, without connecting.
     *
     * @param idleTimeout how long a relay and the database wait for each other before they end a transaction
     */
    public OutboxTable(DataSource dataSource, String name, Duration idleTimeout) {
        if (!name.matches("([A-Za-z_]\\w*\\.)?[A-Za-z_]\\w*")) {
            throw new SetupException(
                    "raftqueue.outbox.table is \"" + name + "\".",
                    "Use letters, digits and underscores, as in outbox or shop.outbox.");
        }
        this.name = name;
        this.idleTimeout = idleTimeout;
        this.dataSource = dataSource;
        this.jdbc = new JdbcTemplate(dataSource);
        this.manager = new Manager(dataSource);
    }

    String name() {
        return name;
    }

    /** The key under which transactions bind their connection. */
    DataSource dataSource() {
        return Objects.requireNonNull(manager.getDataSource());
    }

    Database database() {
        Database known = database;
        if (known == null) {
            // A connection of its own: one that is bound to a transaction is never in auto-commit mode.
            try (Connection connection = dataSource().getConnection()) {
                String product = connection.getMetaData().getDatabaseProductName();
                known = new Database(product, OutboxDialect.of(product), connection.getAutoCommit());
            } catch (SQLException e) {
                throw new CannotGetJdbcConnectionException("Failed to obtain JDBC Connection", e);
            }
            database = known;
        }
        return known;
    }

    OutboxDialect dialect() {
        return Objects.requireNonNull(database().dialect());
    }

    String scriptPath() {
        return "io/raftqueue/spring/" + dialect().script();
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
                        "Create it with the script " + scriptPath() + " in the starter's jar. If the"
                                + " application does not use sendOnCommit, set raftqueue.outbox.enabled=false.",
                        failure);
            }
            try {
                setUp(() -> new ResourceDatabasePopulator(script()).execute(dataSource));
            } catch (DataAccessException e) {
                failure = e;
            }
        }
    }

    private boolean exists() {
        try {
            setUp(() -> jdbc.execute("SELECT " + COLUMNS + ", error FROM " + name + " WHERE 1 = 0"));
            return true;
        } catch (BadSqlGrammarException e) {
            return false;
        }
    }

    /** The startup waits for a table that it requires, as during a migration, but not for an optional one. */
    private void setUp(Runnable work) {
        if (dialect().isOptional()) {
            runInTransaction(work);
        } else {
            ownTransaction().executeWithoutResult(status -> work.run());
        }
    }

    private ByteArrayResource script() {
        try {
            String script = new ClassPathResource(scriptPath(), OutboxTable.class.getClassLoader())
                    .getContentAsString(StandardCharsets.UTF_8)
                    .replaceAll(DEFAULT_NAME + "\\b", name);
            return new ByteArrayResource(script.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void drop() {
        setUp(() -> jdbc.execute("DROP TABLE IF EXISTS " + name));
    }

    /** Throws if rows cannot be claimed and deleted. Changes nothing. */
    void tryRelaying() {
        runInTransaction(() -> {
            lock(List.of(NO_ROW));
            jdbc.update(dialect().delete(name, 1), NO_ROW);
            findIndexes();
            relayLocation = location();
        });
    }

    /** Returns where the current transaction finds the table. */
    OutboxLocation location() {
        String url = jdbc.execute((ConnectionCallback<String>)
                connection -> connection.getMetaData().getURL());
        return Objects.requireNonNull(jdbc.queryForObject(
                dialect().locate(name),
                (result, number) -> new OutboxLocation(url, result.getString(1), result.getString(2))));
    }

    /** Returns where the relay has last found the table, or null. */
    @Nullable
    OutboxLocation relayLocation() {
        return relayLocation;
    }

    /** Call it on the relay's thread, because a {@link DataSource} may route by the state of a thread. */
    void updateRelayLocation() {
        runInTransaction(() -> relayLocation = location());
    }

    void findIndexes() {
        indexedColumns = Set.copyOf(dialect().indexedColumns(jdbc, name));
        indexHints = dialect().indexHints(jdbc, name);
        advise(OutboxIndex.QUEUES);
    }

    boolean has(OutboxIndex index) {
        return indexedColumns.contains(index.column);
    }

    /** An index is only advised: adding it waits for the application's transactions, and may block them meanwhile. */
    void advise(OutboxIndex index) {
        if (!has(index) && advised.add(index)) {
            LOG.warn(
                    "The outbox table {} {}. Run {}. That needs no restart.",
                    name,
                    index.absence,
                    dialect().addIndex(name, index));
        }
    }

    /** Throws if rows cannot be added and parked. Changes nothing. */
    void tryWriting() {
        runInTransaction(() -> {
            jdbc.update("UPDATE " + name + " SET error = NULL WHERE seq = ?", NO_ROW);
            jdbc.update("INSERT INTO " + name + " (" + WRITTEN_COLUMNS + ") SELECT " + WRITTEN_COLUMNS + " FROM " + name
                    + " WHERE 1 = 0");
        });
    }

    /** See {@link OutboxDialect#flawOf}. */
    @Nullable
    String flaw() {
        return dialect().flawOf(jdbc, name);
    }

    /**
     * Whether a transaction manager will commit this thread's statements. The auto-commit flag alone cannot tell: a pool
     * may turn it off, and then rolls back what nobody has committed.
     */
    boolean isInTransaction() {
        return manager.ownsConnection()
                && Boolean.FALSE.equals(jdbc.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit));
    }

    void insert(String queue, EncodedPayload payload, SendOptions options) {
        OutboxDialect dialect = dialect();
        String orderKey = OutboxRow.orderKeyOf(queue, options);
        String json = dialect.options(OutboxRow.toJson(queue, options));
        byte[] bytes = payload.bytes();
        dialect.checkSize(
                jdbc,
                queue,
                (long) bytes.length + json.length() + payload.contentType().length());
        jdbc.update(
                "INSERT INTO " + name + " (" + WRITTEN_COLUMNS + ") VALUES (?, ?, ?, ?, ?, ?)",
                options.key(),
                queue,
                orderKey == null ? null : dialect.orderKey(orderKey),
                payload.contentType(),
                bytes,
                json);
    }

    long count(boolean parked) {
        return Objects.requireNonNull(jdbc.queryForObject(
                "SELECT COUNT(*) FROM " + name + " WHERE error IS " + (parked ? "NOT NULL" : "NULL"), Long.class));
    }

    /** Runs work in a transaction of its own, which holds the locks of {@link #claim}. */
    boolean inTransaction(BooleanSupplier work) {
        OutboxDialect dialect = dialect();
        TransactionTemplate transaction = ownTransaction();
        transaction.setIsolationLevel(dialect.sessionIsolation());
        return Boolean.TRUE.equals(transaction.execute(status -> {
            var restore = new Restore(dialect);
            TransactionSynchronizationManager.registerSynchronization(restore);
            jdbc.execute((ConnectionCallback<Boolean>) connection -> {
                restore.connection = connection;
                dialect.begin(connection, idleTimeout, step -> restore.steps.add(0, step));
                return true;
            });
            return work.getAsBoolean();
        }));
    }

    private void runInTransaction(Runnable work) {
        inTransaction(() -> {
            work.run();
            return true;
        });
    }

    /** Never joins a transaction of the application: on MySQL and H2, DDL would commit it. */
    private TransactionTemplate ownTransaction() {
        var transaction = new TransactionTemplate(manager);
        transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        return transaction;
    }

    /**
     * Gives a connection back to the pool as it was, or not at all. It ends the transaction while the timeouts still
     * apply, and restores the settings before Spring ends the transaction again, at which a driver may switch sessions.
     */
    private final class Restore implements TransactionSynchronization {
        private final OutboxDialect dialect;
        private boolean committed;
        final List<OutboxDialect.Step> steps = new ArrayList<>();

        @Nullable
        Connection connection;

        Restore(OutboxDialect dialect) {
            this.dialect = dialect;
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            jdbc.execute((ConnectionCallback<Boolean>) used -> {
                dialect.end(used, true);
                return true;
            });
            committed = true;
        }

        @Override
        public void beforeCompletion() {
            Connection used = connection;
            if (used == null) {
                return;
            }
            try {
                if (!committed) {
                    dialect.end(used, false);
                }
                for (OutboxDialect.Step step : steps) {
                    step.run(used);
                }
            } catch (SQLException e) {
                LOG.debug("the outbox closes a connection whose settings it cannot restore", e);
                abort(used);
            }
        }

        private static void abort(Connection connection) {
            try {
                connection.abort(Runnable::run);
            } catch (SQLException e) {
                LOG.debug("the connection is closed already", e);
            }
        }
    }

    List<OutboxRow> claim(int limit, Set<String> excludedQueues) {
        return claim(limit, excludedQueues, new RefusedTenants());
    }

    /**
     * Locks up to {@code limit} rows that no other relay holds and that can be sent now, and returns those of each queue
     * in order. A backlog gets only {@linkplain OutboxShares its share}. The cost does not grow with a backlog, except
     * with that of a refused tenant.
     */
    List<OutboxRow> claim(int limit, Set<String> excludedQueues, RefusedTenants refused) {
        if (!excludedQueues.isEmpty() && !has(OutboxIndex.QUEUES)) {
            findIndexes();
        }
        boolean byQueue = !excludedQueues.isEmpty() && has(OutboxIndex.QUEUES);
        dialect().preferIndexOrder(jdbc);
        var search = new Search(limit, excludedQueues, refused);
        int refusedKeys = search.skipped();
        for (boolean first = true; search.skipped() - refusedKeys < MAX_SKIPPED; first = false) {
            List<OutboxCandidate> oldest = byQueue ? search.nextQueues() : search.oldest();
            List<OutboxCandidate> candidates = oldest;
            if (first && search.foundBacklog) {
                candidates = shares.share(oldest, limit, byQueue, search::accepts);
            }
            List<OutboxRow> rows = lockInOrder(search.withoutSkippedPredecessors(candidates));
            if (!rows.isEmpty() || candidates.isEmpty()) {
                return rows;
            }
            oldest.stream().filter(candidates::contains).forEach(search::skip);
        }
        return List.of();
    }

    /**
     * Finds the rows to lock. Those of a queue come from one statement that begins with its first row, so a row has no
     * committed predecessor other than those found with it, and those skipped for a key that it does not share.
     */
    private final class Search {
        private final int limit;
        private final Set<String> excludedQueues;
        private final Set<String> queuesOfNoTenant;
        private final Set<String> skippedTenants;
        private final Set<String> takenKeys = new HashSet<>();
        private final Set<Long> takenRows = new HashSet<>();

        /** Whether the last statement has reached its limit among rows that could be sent. */
        boolean foundBacklog;

        Search(int limit, Set<String> excludedQueues, RefusedTenants refused) {
            this.limit = limit;
            this.excludedQueues = excludedQueues;
            this.queuesOfNoTenant = refused.queuesOfNoTenant();
            this.skippedTenants = new HashSet<>(refused.tenantKeys());
        }

        boolean accepts(OutboxCandidate candidate) {
            return !excludedQueues.contains(candidate.queue())
                    && !(candidate.tenantKey() == null
                            ? queuesOfNoTenant.contains(candidate.queue())
                            : skippedTenants.contains(candidate.tenantKey()));
        }

        int skipped() {
            return skippedTenants.size() + takenKeys.size() + takenRows.size();
        }

        /** Leaves out this row from now on, and the others with one of its keys. */
        void skip(OutboxCandidate candidate) {
            if (candidate.orderKey() != null) {
                takenKeys.add(candidate.orderKey());
            }
            if (candidate.tenantKey() != null) {
                skippedTenants.add(candidate.tenantKey());
            }
            if (candidate.keys().isEmpty()) {
                takenRows.add(candidate.seq());
            }
        }

        /** A skipped tenant may have an earlier row in a candidate's group, and a skipped group one of its tenant. */
        List<OutboxCandidate> withoutSkippedPredecessors(List<OutboxCandidate> candidates) {
            Map<String, Long> firstSkipped = new HashMap<>();
            if (!skippedTenants.isEmpty() || !queuesOfNoTenant.isEmpty()) {
                findFirstSkipped("order_key", OutboxCandidate::orderKey, candidates, firstSkipped);
            }
            if (!takenKeys.isEmpty()) {
                findFirstSkipped(TENANT_KEY, OutboxCandidate::tenantKey, candidates, firstSkipped);
            }
            return inOrder(
                    candidates,
                    candidate -> candidate.keys().stream()
                            .allMatch(key -> candidate.seq() < firstSkipped.getOrDefault(key, Long.MAX_VALUE)));
        }

        /** Reads every older row of an excluded queue. */
        List<OutboxCandidate> oldest() {
            return select(noneOf("queue", excludedQueues), excludedQueues, "seq");
        }

        /** Reads at most {@code limit} rows of each excluded queue. */
        List<OutboxCandidate> nextQueues() {
            String start = lastServed;
            List<OutboxCandidate> found = after(start);
            if (found.isEmpty() && !start.isEmpty()) {
                found = after("");
            }
            lastServed = found.isEmpty() ? "" : found.get(0).queue();
            return found;
        }

        private List<OutboxCandidate> after(String start) {
            String queue = start;
            while (true) {
                List<OutboxCandidate> page = select(" AND queue > ?", Set.of(queue), "queue, seq");
                List<OutboxCandidate> found = page.stream()
                        .filter(candidate -> !excludedQueues.contains(candidate.queue()))
                        .toList();
                if (!found.isEmpty() || page.size() < limit) {
                    return found;
                }
                queue = page.get(limit - 1).queue();
            }
        }

        private List<OutboxCandidate> select(String condition, Set<String> parameters, String order) {
            String withTenant = queuesOfNoTenant.isEmpty()
                    ? ""
                    : " AND (queue NOT IN " + placeholders(queuesOfNoTenant) + " OR options LIKE ?)";
            Set<String> pattern = queuesOfNoTenant.isEmpty() ? Set.of() : Set.of(OutboxRow.TENANT_PREFIX + "%");
            List<OutboxCandidate> found = OutboxTable.this.select(
                    condition
                            + noneOf("order_key", takenKeys)
                            + noneOf("seq", takenRows)
                            + noneOf(TENANT_KEY, skippedTenants)
                            + withTenant,
                    Stream.of(parameters, takenKeys, takenRows, skippedTenants, queuesOfNoTenant, pattern)
                            .flatMap(Set::stream)
                            .toList(),
                    order,
                    limit);
            foundBacklog = found.size() == limit && accepts(found.get(limit - 1));
            return found;
        }
    }

    /** Returns rows that are not parked, without locking them. Each condition begins with {@code AND}. */
    List<OutboxCandidate> select(String conditions, Collection<?> parameters, String order, int limit) {
        return jdbc.query(
                "SELECT " + OutboxCandidate.COLUMNS + " FROM " + name + indexHints.getOrDefault(order, "")
                        + " WHERE error IS NULL" + conditions + " ORDER BY " + order + " LIMIT " + limit,
                OutboxCandidate::read,
                parameters.toArray());
    }

    /** Returns a {@code seq} before which this many rows from {@code start} on end. The sequence may have gaps. */
    long endOfRows(long start, long rows) {
        String from = "SELECT seq FROM " + name + " WHERE seq >= ? ORDER BY seq LIMIT 1";
        if (jdbc.queryForList(from, Long.class, start + rows).isEmpty()) { // saves counting them
            return start + rows;
        }
        List<Long> end = jdbc.queryForList(from + " OFFSET " + rows, Long.class, start);
        return end.isEmpty() ? Long.MAX_VALUE : end.get(0);
    }

    /** For each key of the candidates, records the first row with that key that is not among them and may precede one. */
    void findFirstSkipped(
            String column,
            Function<OutboxCandidate, @Nullable String> keyOf,
            List<OutboxCandidate> candidates,
            Map<String, Long> firstSkipped) {
        Set<String> keys = new HashSet<>();
        candidates.forEach(
                candidate -> Stream.ofNullable(keyOf.apply(candidate)).forEach(keys::add));
        if (keys.isEmpty()) {
            return;
        }
        List<Long> seqs = candidates.stream().map(OutboxCandidate::seq).toList();
        Set<String> queues = candidates.stream().map(OutboxCandidate::queue).collect(Collectors.toSet());
        jdbc.query(
                        "SELECT " + column + ", MIN(seq) FROM " + name + " WHERE error IS NULL AND queue IN "
                                + placeholders(queues) + " AND seq < ? AND " + column + " IN " + placeholders(keys)
                                + " AND seq NOT IN " + placeholders(seqs) + " GROUP BY " + column,
                        (result, number) -> Map.entry(result.getString(1), result.getLong(2)),
                        Stream.of(queues, List.of(Collections.max(seqs)), keys, seqs)
                                .flatMap(Collection::stream)
                                .toArray())
                .forEach(first -> firstSkipped.put(first.getKey(), first.getValue()));
    }

    private static String noneOf(String column, Set<?> values) {
        return values.isEmpty()
                ? ""
                : " AND (" + column + " IS NULL OR " + column + " NOT IN " + placeholders(values) + ")";
    }

    /** Locks the first row of each key before its followers, so that relays do not split a group or tenant among them. */
    private List<OutboxRow> lockInOrder(List<OutboxCandidate> candidates) {
        Set<String> seen = new HashSet<>();
        Set<Long> heads = new LinkedHashSet<>();
        for (OutboxCandidate candidate : candidates) {
            if (Collections.disjoint(seen, candidate.keys())) {
                heads.add(candidate.seq());
            }
            seen.addAll(candidate.keys());
        }
        Map<Long, OutboxRow> locked = lock(List.copyOf(heads));
        locked.putAll(lock(
                inOrder(candidates, each -> locked.containsKey(each.seq()) || !heads.contains(each.seq())).stream()
                        .map(OutboxCandidate::seq)
                        .filter(seq -> !heads.contains(seq))
                        .toList()));
        // Another relay can hold a follower that was the head before an earlier row was committed.
        return inOrder(candidates, each -> locked.containsKey(each.seq())).stream()
                .map(each -> Objects.requireNonNull(locked.get(each.seq())))
                .toList();
    }

    private Map<Long, OutboxRow> lock(List<Long> seqs) {
        Map<Long, OutboxRow> locked = new HashMap<>();
        if (!seqs.isEmpty()) {
            jdbc.query(
                            "SELECT " + COLUMNS + " FROM " + name + " WHERE error IS NULL AND seq IN "
                                    + placeholders(seqs) + " FOR UPDATE SKIP LOCKED",
                            OutboxTable::row,
                            seqs.toArray())
                    .forEach(row -> locked.put(row.seq(), row));
        }
        return locked;
    }

    void delete(List<OutboxRow> rows) {
        jdbc.update(
                dialect().delete(name, rows.size()),
                rows.stream().map(OutboxRow::seq).toArray());
    }

    void park(OutboxRow row, String error) {
        jdbc.update("UPDATE " + name + " SET error = ? WHERE seq = ?", error.replace('\0', ' '), row.seq());
    }

    static String placeholders(Collection<?> values) {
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

    private static final class Manager extends JdbcTransactionManager {
        private static final long serialVersionUID = 1L;

        Manager(DataSource dataSource) {
            super(dataSource);
        }

        /**
         * Whether a JDBC or JPA transaction has bound a connection to this thread. A {@code JdbcTemplate} also binds one
         * during a transaction of another resource; that one is synchronized, but has no transaction.
         */
        boolean ownsConnection() {
            return TransactionSynchronizationManager.getResource(obtainDataSource()) instanceof ConnectionHolder holder
                    && (!holder.isSynchronizedWithTransaction() || isExistingTransaction(doGetTransaction()));
        }
    }
}
