package io.raftqueue.internal.http.auth;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.access.Audit;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes into the audit log who became a member, and who is none any more. A member joins by its certificate, without a
 * request that could be written down. Used by one thread at a time.
 */
final class MemberAudit {
    /** The address of each member at the last look; null before this node belonged to a cluster. */
    private @Nullable Map<String, String> before;

    void look(NodeStatus status) {
        if (status.clusterId() == null) {
            return;
        }
        var now = new HashMap<String, String>();
        for (MemberStatus member : status.members()) {
            now.put(member.id(), member.raftAddress());
        }
        if (before != null) {
            Map<String, String> old = before;
            now.forEach((id, address) -> {
                if (!old.containsKey(id)) {
                    Audit.log(id, address, "became a member");
                }
            });
            old.forEach((id, address) -> {
                if (!now.containsKey(id)) {
                    Audit.log(id, address, "is no member any more");
                }
            });
        }
        before = now;
    }
}
