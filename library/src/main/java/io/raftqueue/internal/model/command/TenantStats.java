package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages of one tenant in one queue.
 *
 * @param ready includes those that their group blocks
 * @param oldestSentAtMillis the wall clock send time of the first ready message; 0 if none is ready
 * @param limits the flags of the limits that it has reached
 */
public record TenantStats(
        String name, long ready, long leased, long delayed, long dead, long oldestSentAtMillis, int limits) {
    /** The most tenants in one listing. */
    public static final int MAX_LISTED = 1_000;

    /** Its messages wait for {@link Setting#TENANT_MAX_LEASED}. */
    public static final int AT_MAX_LEASED = 1;

    /** Its messages wait for {@link Setting#TENANT_RATE_MESSAGES}. */
    public static final int AT_RATE_LIMIT = 2;

    /** Its sends are refused for {@link Setting#TENANT_MAX_MESSAGES}. */
    public static final int AT_MAX_MESSAGES = 4;

    /** The node that answered refuses its sends for lack of heap. Not replicated. */
    public static final int AT_HEAP_LIMIT = 8;

    /** The node that answered refuses its sends for lack of disk space. Not replicated. */
    public static final int AT_DISK_LIMIT = 16;

    /** Returns the number of its messages in any state. */
    public long total() {
        return ready + leased + delayed + dead;
    }

    public boolean isAt(int limit) {
        return (limits & limit) != 0;
    }

    public TenantStats at(int limit) {
        return new TenantStats(name, ready, leased, delayed, dead, oldestSentAtMillis, limits | limit);
    }

    static void writeAll(List<TenantStats> tenants, WireWriter out) {
        out.putVarint(tenants.size());
        tenants.forEach(tenant -> out.putString(tenant.name)
                .putVarint(tenant.ready)
                .putVarint(tenant.leased)
                .putVarint(tenant.delayed)
                .putVarint(tenant.dead)
                .putSigned(tenant.oldestSentAtMillis)
                .putVarint(tenant.limits));
    }

    static List<TenantStats> readAll(WireReader in) {
        List<TenantStats> tenants = new ArrayList<>();
        for (int left = in.getCount(0, MAX_LISTED, 7, "number of tenants"); left > 0; left--) {
            tenants.add(new TenantStats(
                    in.getString(TenantName.MAX_BYTES, "name of a tenant"),
                    in.getNumber("ready"),
                    in.getNumber("leased"),
                    in.getNumber("delayed"),
                    in.getNumber("dead"),
                    in.getSigned(),
                    in.getSmallNumber("limits of a tenant")));
        }
        return tenants;
    }
}
