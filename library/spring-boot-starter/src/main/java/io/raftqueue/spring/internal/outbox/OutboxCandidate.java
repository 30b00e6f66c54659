package io.raftqueue.spring.internal.outbox;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An outbox row that a relay may try to lock. It must not overtake an earlier row with the same order key or tenant key. */
record OutboxCandidate(
        long seq,
        String queue,
        @Nullable String orderKey,
        @Nullable String tenantKey) {
    /** {@link #tenantKey} in SQL, for a row that has a tenant. */
    static final String TENANT_KEY = "SUBSTRING(options, 1, " + OutboxRow.TENANT_KEY_LENGTH + ")";

    /** {@link #tenant} in SQL. The indexes of users contain this expression, so it must not change. */
    static final String TENANT = "(CASE WHEN SUBSTRING(options, 1, 14) = '" + OutboxRow.TENANT_PREFIX
            + "' THEN SUBSTRING(options, 15, 36) ELSE queue END)";

    static final String COLUMNS = "seq, queue, order_key, " + TENANT_KEY;

    static OutboxCandidate read(ResultSet result, int number) throws SQLException {
        return new OutboxCandidate(
                result.getLong(1), result.getString(2), result.getString(3), OutboxRow.tenantKey(result.getString(4)));
    }

    /** Identifies a tenant of a queue. The queue's rows without a tenant count as one tenant. */
    String tenant() {
        return tenantKey == null ? queue : tenantKey.substring(OutboxRow.TENANT_PREFIX.length());
    }

    List<String> keys() {
        return Stream.concat(Stream.ofNullable(orderKey), Stream.ofNullable(tenantKey))
                .toList();
    }

    /** Returns the available candidates that do not follow one that must wait. */
    static List<OutboxCandidate> inOrder(List<OutboxCandidate> candidates, Predicate<OutboxCandidate> available) {
        Set<String> waiting = new HashSet<>();
        List<OutboxCandidate> found = new ArrayList<>();
        for (OutboxCandidate candidate : candidates) {
            List<String> keys = candidate.keys();
            if (available.test(candidate) && Collections.disjoint(waiting, keys)) {
                found.add(candidate);
            } else {
                waiting.addAll(keys);
            }
        }
        return found;
    }
}
