package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Adds the listed instances to a cluster that has none of them, as after the recovery of a standby's directory. They look
 * for a cluster only among themselves, and would otherwise bootstrap a second one. Only a leader with the {@code voters}
 * option does this. Owned by the Raft thread.
 */
final class ListedJoins {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Attempt(CompletableFuture<JoinOutcome> outcome, long startedAt) {}

    private final Consensus consensus;
    private final ClusterIdentity cluster;
    private final MembershipRequests requests;
    private final Map<String, String> namesByAddress;
    private final Map<String, Attempt> attemptsByAddress = new HashMap<>();
    private final LimitedWarnings warnings;

    ListedJoins(LocalNode self, Consensus consensus, ClusterIdentity cluster, MembershipRequests requests) {
        this.consensus = consensus;
        this.cluster = cluster;
        this.requests = requests;
        this.namesByAddress = self.voters() > 0 ? new MembersList(self.begin()).names() : Map.of();
        this.warnings = new LimitedWarnings(namesByAddress.size(), LoggerFactory.getLogger(ListedJoins.class)::warn);
    }

    void tick(long now) {
        if (namesByAddress.isEmpty() || !consensus.serving() || cluster.awaitsOlderCluster() || hasListedMember()) {
            return;
        }
        namesByAddress.forEach((address, name) -> {
            Attempt last = attemptsByAddress.get(address);
            if (last == null || (last.outcome().isDone() && now - last.startedAt() >= RETRY_NANOS)) {
                var next = new Attempt(new CompletableFuture<>(), now);
                attemptsByAddress.put(address, next);
                var unused = next.outcome().whenComplete((outcome, failure) -> warnIfRefused(name, failure, now));
                requests.add(Admin.Kind.JOIN, name, address, false, next.outcome(), now + TIMEOUT_NANOS, now);
            }
        });
    }

    /** A listed instance that is in another cluster may be ready there, so nothing else would reveal the split. */
    private void warnIfRefused(String name, @Nullable Throwable failure, long now) {
        if (failure instanceof MembershipException refusal
                && refusal.errorCause().code() == ErrorCode.CONFLICT) {
            warnings.add(
                    "the listed member " + name + " cannot be added: " + refusal.getMessage()
                            + "; if it belongs to another cluster, stop all listed members, export the messages that only"
                            + " they have, and start each with an empty directory",
                    now);
        }
    }

    private boolean hasListedMember() {
        Configuration configuration = consensus.configuration();
        return configuration != null
                && configuration.members().stream().anyMatch(member -> namesByAddress.containsValue(member.id()));
    }
}
