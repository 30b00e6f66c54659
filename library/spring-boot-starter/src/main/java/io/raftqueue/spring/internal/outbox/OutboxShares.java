package io.raftqueue.spring.internal.outbox;

import static io.raftqueue.spring.internal.outbox.OutboxCandidate.inOrder;
import static io.raftqueue.spring.internal.outbox.OutboxTable.placeholders;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shares a relay's batches while the table has a backlog. Up to a third of a batch goes to the queues in turn, up to a third
 * to the tenants in turn, and the rest to the oldest rows.
 *
 * <p>Each of these three lists has every row after all rows that it must follow, so their beginnings can be combined. A list
 * stays valid: a row that is committed later belongs to an overlapping transaction, for which no order is promised.
 */
final class OutboxShares {
    private static final Comparator<OutboxCandidate> BY_SEQ = Comparator.comparingLong(OutboxCandidate::seq);

    // Without an index, a search reads the backlog. So it runs only once in this many batches.
    private static final int QUEUE_SCAN_INTERVAL = 3;
    private static final int TENANT_SCAN_INTERVAL = 20;

    /** Keeps the cost of a scan from growing with the backlog until the relay times out. */
    private static final long MAX_SCANNED_ROWS = 250_000;

    /** Limits the scans for one plan. Each scan skips the rows of at least one more large tenant. */
    private static final int MAX_TENANT_SCANS = 4;

    private static final int MAX_ROWS_PER_SCAN = 1_000;

    private final OutboxTable table;
    private final Rotation queues = new Rotation(OutboxCandidate::queue);
    private final Rotation tenants = new Rotation(OutboxCandidate::tenant);
    private long batches;

    /** The rows that the last scan for tenants has found for the batches until the next scan. */
    private List<OutboxCandidate> planned = List.of();

    OutboxShares(OutboxTable table) {
        this.table = table;
    }

    /**
     * Returns the candidates for a batch, ordered by {@code seq}.
     *
     * @param oldest the candidates without sharing; not empty
     * @param queuesHaveTurns whether those come from the queues in turn already
     * @param accepted false for the rows of a queue or a tenant that must wait
     */
    synchronized List<OutboxCandidate> share(
            List<OutboxCandidate> oldest, int limit, boolean queuesHaveTurns, Predicate<OutboxCandidate> accepted) {
        int share = Math.max(1, limit / 3);
        if (++batches % TENANT_SCAN_INTERVAL == 0) {
            table.findIndexes();
            planned = table.has(OutboxIndex.TENANTS) ? List.of() : plan(oldest, share, accepted);
        }
        Set<OutboxCandidate> batch = new TreeSet<>(BY_SEQ);
        if (!queuesHaveTurns) {
            batch.addAll(inOrder(ofNextQueues(oldest, share), accepted));
        }
        if (batch.size() < limit) {
            batch.addAll(
                    table.has(OutboxIndex.TENANTS)
                            ? keepingGroupOrder(
                                    inOrder(tenants.next(table.dialect().indexedTenant(), oldest, share), accepted))
                            : nextPlanned(share, accepted));
        }
        for (int i = 0; i < oldest.size() && batch.size() < limit; i++) {
            batch.add(oldest.get(i));
        }
        return List.copyOf(batch);
    }

    private List<OutboxCandidate> ofNextQueues(List<OutboxCandidate> oldest, int share) {
        if (table.has(OutboxIndex.QUEUES)) {
            return queues.next("queue", oldest, share);
        }
        return batches % QUEUE_SCAN_INTERVAL == 0
                ? scan("queue", valuesOf(oldest, OutboxCandidate::queue), endOfScan(oldest), share)
                : List.of();
    }

    /** Cycles through the values of an indexed column, one page for each batch. */
    private final class Rotation {
        private final Function<OutboxCandidate, String> valueOf;
        private String last = "";

        Rotation(Function<OutboxCandidate, String> valueOf) {
            this.valueOf = valueOf;
        }

        /** Returns the first rows of the next values of the column, unless the oldest rows include them all. */
        List<OutboxCandidate> next(String column, List<OutboxCandidate> oldest, int share) {
            List<OutboxCandidate> page =
                    table.select(" AND " + column + " > ?", List.of(last), column + ", seq", share);
            last = page.size() < share ? "" : valueOf.apply(page.get(share - 1));
            return oldest.containsAll(page)
                    ? List.of()
                    : page.stream().sorted(BY_SEQ).toList();
        }
    }

    private long endOfScan(List<OutboxCandidate> oldest) {
        return table.endOfRows(oldest.get(oldest.size() - 1).seq(), MAX_SCANNED_ROWS);
    }

    /** Returns the first rows that have none of these values in the column. */
    private List<OutboxCandidate> scan(String column, Set<String> values, long end, int limit) {
        return table.select(
                " AND seq < " + end + " AND " + column + " NOT IN " + placeholders(values), values, "seq", limit);
    }

    /** Finds the tenants that wait behind those of the oldest rows. Returns the first row of each, then the second, and so on. */
    private List<OutboxCandidate> plan(List<OutboxCandidate> oldest, int share, Predicate<OutboxCandidate> accepted) {
        int limit = Math.min(MAX_ROWS_PER_SCAN, TENANT_SCAN_INTERVAL * share);
        Set<String> known = valuesOf(oldest, OutboxCandidate::tenant);
        List<OutboxCandidate> found = new ArrayList<>();
        long end = endOfScan(oldest);
        for (int scans = 0; scans < MAX_TENANT_SCANS && found.size() == scans * limit; scans++) {
            found.addAll(scan(OutboxCandidate.TENANT, known, end, limit));
            known.addAll(valuesOf(found, OutboxCandidate::tenant));
        }
        if (Stream.concat(oldest.stream(), found.stream()).anyMatch(row -> row.tenantKey() != null)) {
            table.advise(OutboxIndex.TENANTS);
        }
        Map<String, Integer> counts = new HashMap<>();
        Map<OutboxCandidate, Integer> rounds = new HashMap<>();
        found.forEach(row -> rounds.put(row, counts.merge(row.tenant(), 1, Integer::sum)));
        found.sort(Comparator.comparing(row -> rounds.getOrDefault(row, 0)));
        return keepingGroupOrder(found.stream().filter(accepted).limit(limit).toList());
    }

    /** A row stays in the plan until it has left the table, because its send may fail. */
    private List<OutboxCandidate> nextPlanned(int share, Predicate<OutboxCandidate> accepted) {
        List<OutboxCandidate> left = inOrder(planned, accepted);
        if (left.isEmpty()) {
            return left;
        }
        List<OutboxCandidate> first = left.subList(0, Math.min(left.size(), 2 * share));
        Set<Long> seqs = valuesOf(first, OutboxCandidate::seq);
        Set<OutboxCandidate> stored =
                Set.copyOf(table.select(" AND seq IN " + placeholders(seqs), seqs, "seq", seqs.size()));
        first.retainAll(stored);
        planned = left;
        return first.stream().limit(share).toList();
    }

    /** Leaves out the rows that would overtake another tenant's row of their group or name, and the rows behind those. */
    private List<OutboxCandidate> keepingGroupOrder(List<OutboxCandidate> rows) {
        if (rows.stream().allMatch(row -> row.orderKey() == null)) {
            return rows;
        }
        if (table.has(OutboxIndex.TENANTS)) { // without it, this search is rare
            table.advise(OutboxIndex.GROUPS);
        }
        Map<String, Long> firstLeftBehind = new HashMap<>();
        table.findFirstSkipped("order_key", OutboxCandidate::orderKey, rows, firstLeftBehind);
        Set<OutboxCandidate> overtaking = new HashSet<>();
        for (int i = rows.size() - 1; i >= 0; i--) {
            OutboxCandidate row = rows.get(i);
            if (row.orderKey() != null && firstLeftBehind.merge(row.orderKey(), row.seq(), Math::min) < row.seq()) {
                overtaking.add(row);
            }
        }
        return inOrder(rows, row -> !overtaking.contains(row));
    }

    private static <T> Set<T> valuesOf(Collection<OutboxCandidate> rows, Function<OutboxCandidate, T> valueOf) {
        return rows.stream().map(valueOf).collect(Collectors.toCollection(HashSet::new));
    }
}
