package io.raftqueue.spring.internal.outbox;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a connection finds the outbox table.
 *
 * @param url may contain a password
 * @param server identifies the database server until it restarts or fails over
 * @param schema the database and the schema within that server
 */
record OutboxLocation(
        @Nullable String url, String server, @Nullable String schema) {
    /** Two URLs can lead to one server, and one URL leads to the successor of its server. */
    boolean hasSameTable(OutboxLocation other) {
        return Objects.equals(schema, other.schema) && (Objects.equals(url, other.url) || server.equals(other.server));
    }

    @Override
    public String toString() {
        return schema + " (" + server + ")";
    }
}
