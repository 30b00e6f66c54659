package io.raftqueue.internal.http.auth;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.access.Audit;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes membership changes to the audit log. A member joins with its certificate, so there is no request to audit. Not
 * thread-safe.
 */
final class MemberAudit {
    /** The address of each member at the last check; null until this node belongs to a cluster. */
    private @Nullable Map<String, String> previous;

    void logChanges(NodeStatus status) {
        if (status.clusterId() == null) {
            return;
        }
        var now = new HashMap<String, String>();
        for (MemberStatus member : status.members()) {
            now.put(member.id(), member.raftAddress());
        }
        if (previous != null) {
            Map<String, String> old = previous;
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
        previous = now;
    }
}
