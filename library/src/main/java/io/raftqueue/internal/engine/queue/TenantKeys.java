package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Counts the idempotency keys of one queue by tenant. A key does not store its tenant, which would make it a tenth larger.
 * Keys expire in the order in which they arrive, so it is enough to count them in consecutive generations, and to take each
 * expired key from the oldest. Only within that generation may a key be taken from the wrong tenant.
 *
 * <p>A tenant is identified by 32 bits of the hash of its name. Two tenants with the same bits share their count.
 */
final class TenantKeys {
    private static final long NO_TENANT = 0;
    private static final long MAX_TENANT = 1L << Integer.SIZE;
    private static final int GENERATIONS = 16;
    private static final int MIN_GENERATION_KEYS = 256;

    /** A tenant's name is kept once it has this many keys, beside which the name is negligible. */
    private static final int NAMED_FROM = 1_024;

    private static final int NAME_BYTES = 360;
    private static final int OBJECT_BYTES = 240;

    /** Rows of generation, tenant and count. */
    private final PackedTable byGeneration = PackedTable.withSubkey();

    /** Rows of tenant and count. */
    private final PackedTable totals = PackedTable.withKey();

    private final TreeMap<Long, String> names = new TreeMap<>();

    private long generation = 1;
    private long keysOfGeneration;
    private long size;

    /** @param earlierKeys those that the queue has already, which count for no tenant */
    TenantKeys(int earlierKeys) {
        change(0, NO_TENANT, earlierKeys);
    }

    private static long numberOf(String tenant) {
        return tenant.equals(TenantRules.NO_NAME)
                ? NO_TENANT
                : 1 + Integer.toUnsignedLong(Long.hashCode(TenantNames.hash(tenant)));
    }

    long count(String tenant) {
        return count(numberOf(tenant));
    }

    private long count(long tenant) {
        Row row = totals.find(tenant);
        return row == null ? 0 : row.get(1);
    }

    /** Keys without a tenant count as one tenant. */
    int tenantCount() {
        return totals.size();
    }

    boolean hasTenants() {
        return size > count(NO_TENANT);
    }

    /** Returns the tenant with the most keys, unless all have few. */
    Optional<String> largest() {
        return names.keySet().stream()
                .max(Comparator.comparingLong(this::count))
                .map(names::get);
    }

    void add(String tenant) {
        if (keysOfGeneration >= Math.max(MIN_GENERATION_KEYS, size / GENERATIONS)) {
            generation++;
            keysOfGeneration = 0;
        }
        keysOfGeneration++;
        long number = numberOf(tenant);
        if (change(generation, number, 1) == NAMED_FROM && number != NO_TENANT) {
            names.put(number, tenant);
        }
    }

    void removeOldest(long keys) {
        for (long left = keys; left > 0; ) {
            Row oldest = Objects.requireNonNull(byGeneration.first());
            long tenant = oldest.get(1);
            long removed = Math.min(left, oldest.get(2));
            if (change(oldest.get(0), tenant, -removed) < NAMED_FROM) {
                names.remove(tenant);
            }
            left -= removed;
        }
    }

    /** Returns the tenant's new total. */
    private long change(long ofGeneration, long tenant, long keys) {
        Row row = byGeneration.find(ofGeneration, tenant);
        long count = (row == null ? 0 : row.get(2)) + keys;
        if (count == 0) {
            byGeneration.remove(ofGeneration, tenant);
        } else {
            byGeneration.put(ofGeneration, tenant, count);
        }
        long total = count(tenant) + keys;
        if (total == 0) {
            totals.remove(tenant);
        } else {
            totals.put(tenant, total);
        }
        size += keys;
        return total;
    }

    long heapBytes() {
        return OBJECT_BYTES + byGeneration.heapBytes() + totals.heapBytes() + (long) NAME_BYTES * names.size();
    }

    /**
     * Writes varints: the newest generation and its keys; generation, tenant and count of each row, until the counts add up to
     * the queue's keys; and the number of names, followed by the names.
     */
    void write(Image image) {
        image.out().putVarint(generation).putVarint(keysOfGeneration);
        image.add(
                byGeneration,
                (frozen, out) -> frozen.forEach(
                        row -> out.putVarint(row.get(0)).putVarint(row.get(1)).putVarint(row.get(2))));
        image.out().putVarint(names.size());
        names.values().forEach(image.out()::putString);
    }

    static TenantKeys read(WireReader in, int keys) {
        var counts = new TenantKeys(0);
        counts.generation = in.getVarint(1, Long.MAX_VALUE / 2, "generation of keys");
        counts.keysOfGeneration = in.getNumber("keys of a generation");
        for (long previous = 0, tenant = -1; counts.size < keys; ) {
            long next = in.getVarint(previous, counts.generation, "generation of keys");
            tenant = in.getVarint(next == previous ? tenant + 1 : 0, MAX_TENANT, "tenant of keys");
            counts.change(next, tenant, in.getVarint(1, keys - counts.size, "keys of a tenant"));
            previous = next;
        }
        for (int left = in.getCount(0, keys / NAMED_FROM, 2, "number of tenants with many keys"); left > 0; left--) {
            String name = in.getString(TenantName.MAX_BYTES, "name of a tenant");
            if (!TenantName.isValid(name) || counts.names.ceilingKey(numberOf(name)) != null) {
                throw in.malformed("tenant '" + name + "' not allowed here");
            }
            counts.names.put(numberOf(name), name);
        }
        return counts;
    }
}
