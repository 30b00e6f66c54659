package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a server says about itself in each response.
 *
 * @param cluster null if the node belongs to no cluster yet
 * @param leaderId empty if it is unknown
 * @param leaderAddress the leader's HTTP address; empty if it is unknown
 * @param isLeader whether the responding node is the leader
 */
public record ServerInfo(@Nullable UUID cluster, String leaderId, String leaderAddress, boolean isLeader) {
    public static final ServerInfo UNKNOWN = new ServerInfo(null, "", "", false);

    private static final int MAX_ADDRESS_LENGTH = 1 << 16;

    /** Returns the cluster id as {@link io.raftqueue.NodeStatus#clusterId} shows it, or null. */
    public @Nullable String shortClusterId() {
        return cluster == null ? null : ClusterId.shortId(cluster);
    }

    void write(WireWriter out) {
        out.putString(leaderAddress).putString(leaderId).putFlag(isLeader).putFlag(cluster != null);
        if (cluster != null) {
            out.putUuid(cluster);
        }
    }

    static String readAddress(WireReader in) {
        return in.getString(MAX_ADDRESS_LENGTH, "address of the leader");
    }

    static ServerInfo read(WireReader in) {
        String address = readAddress(in);
        String id = in.getString(Name.MAX_LENGTH, "id of the leader");
        boolean isLeader = in.getFlag();
        return new ServerInfo(in.getFlag() ? in.getUuid() : null, id, address, isLeader);
    }
}
