package io.raftqueue.internal.engine.replica.capacity;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one command adds to one resource, and for whom. The caller's thread builds it, and then the Raft thread owns it. */
final class ResourceGrowth {
    long bytes;

    /** The queues that grow. */
    Set<String> queues = Set.of();

    /** The tenants that grow; an empty name stands for the messages without one. */
    Set<String> tenants = Set.of();

    /**
     * The queue and the tenant to which the bytes are charged until the command is applied. Empty while the resource is
     * plentiful.
     */
    List<Shares.User> users = List.of();

    void add(String queue, @Nullable String tenant, long more) {
        bytes += more;
        queues = with(queues, queue);
        tenants = with(tenants, tenant == null ? "" : tenant);
    }

    /** Most commands have one queue and one tenant, and so need no hash table. */
    static Set<String> with(Set<String> names, String name) {
        if (names.contains(name)) {
            return names;
        } else if (names.isEmpty()) {
            return Set.of(name);
        }
        Set<String> more = names.size() == 1 ? new LinkedHashSet<>(names) : names;
        more.add(name);
        return more;
    }
}
