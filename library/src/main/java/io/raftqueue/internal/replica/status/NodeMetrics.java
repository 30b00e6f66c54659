package io.raftqueue.internal.replica.status;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.Role;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.DiskFigures;
import io.raftqueue.internal.membership.ClusterIdentity;
import io.raftqueue.internal.net.PeerCodec;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.replica.status.StateHashes.StateHash;
import io.raftqueue.internal.replica.status.StatusSource.Storage;
import io.raftqueue.internal.tls.NodeTls;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The metrics of a node. Thread-safe. */
final class NodeMetrics {
    private final StatusSource source;

    NodeMetrics(StatusSource source) {
        this.source = source;
    }

    /** For {@code GET /stats}, whose clients know these keys. */
    Map<String, String> stats(Facts f, Role role, @Nullable Member leader, StateHash hashed) {
        Storage storage = source.storage();
        Map<String, String> stats = new TreeMap<>();
        stats.put("applied_index", Long.toString(f.appliedIndex()));
        stats.put("commit_index", Long.toString(f.commitIndex()));
        stats.put("fsm_pending", Long.toString(f.commitIndex() - f.appliedIndex()));
        stats.put(
                "last_contact",
                role == Role.LEADER ? "0" : f.leaderSilentMillis() < 0 ? "never" : f.leaderSilentMillis() + "ms");
        stats.put("last_log_index", Long.toString(f.lastIndex()));
        stats.put("last_log_term", Long.toString(Math.max(0, f.lastTerm())));
        stats.put("last_snapshot_index", Long.toString(storage.snapshotIndex()));
        stats.put("last_snapshot_term", Long.toString(storage.snapshotTerm()));
        stats.put("latest_configuration", configuration(f));
        stats.put("latest_configuration_index", Long.toString(f.configurationIndex()));
        stats.put("num_peers", Long.toString(peers(f)));
        for (String version : List.of("protocol_version", "protocol_version_max", "protocol_version_min")) {
            stats.put(version, Integer.toString(PeerCodec.VERSION));
        }
        stats.put("snapshot_version_max", Integer.toString(CommandCodec.LEVEL));
        stats.put("snapshot_version_min", Integer.toString(CommandCodec.FIRST_LEVEL));
        stats.put("state_hash", "%016x".formatted(hashed.hash()));
        stats.put("state_hash_index", Long.toString(hashed.index()));
        stats.put("state", role.title());
        stats.put("term", Long.toString(f.term()));
        stats.put("id", source.self().name());
        stats.put("cluster", f.clusterId() == null ? "" : ClusterIdentity.brief(f.clusterId()));
        stats.put("leader", leader == null ? "" : leader.id());
        stats.put("leader_raft_address", leader == null ? "" : leader.raftAddress());
        stats.put("leader_http_address", leader == null ? "" : leader.httpAddress());
        long depth = 0;
        for (QueueFigures q : source.queues()) {
            depth += q.depth();
        }
        stats.put("queue_depth", Long.toString(depth));
        stats.put("sends_refused", f.sendsRefused(source.self().name()));
        stats.put("disks_nearly_full", String.join(", ", f.nearlyFull()));
        return stats;
    }

    private long peers(Facts f) {
        UUID self = source.self().incarnation();
        return f.configuration() == null
                ? 0
                : f.configuration().voters().stream()
                        .filter(m -> !m.incarnation().equals(self))
                        .count();
    }

    private static String configuration(Facts f) {
        if (f.configuration() == null) {
            return "[]";
        }
        return f.configuration().members().stream()
                .map(m -> "{Suffrage:" + (m.voter() ? "Voter" : "Nonvoter") + " ID:" + m.id() + " Address:"
                        + m.raftAddress() + "}")
                .collect(Collectors.joining(" ", "[", "]"));
    }

    /** For JMX and {@code GET /metrics}. */
    Map<String, Double> figures(Facts f, long ageMillis, long leaderChanges, long now) {
        Map<String, Double> figures = new TreeMap<>();
        Storage storage = source.storage();
        DiskFigures disk = storage.disk();
        put(figures, NodeFigure.COMMIT_P50_MILLIS, source.commitLatency().millis(0.5, now));
        put(figures, NodeFigure.COMMIT_P99_MILLIS, source.commitLatency().millis(0.99, now));
        put(figures, NodeFigure.FSYNC_P50_MILLIS, source.fsyncLatency().millis(0.5, now));
        put(figures, NodeFigure.FSYNC_P99_MILLIS, source.fsyncLatency().millis(0.99, now));
        put(figures, NodeFigure.FSYNC_RUNNING_MILLIS, source.fsyncLatency().runningMillis(now));
        put(figures, NodeFigure.STATUS_AGE_MILLIS, ageMillis);
        put(figures, NodeFigure.REMOVED, f.removed() ? 1 : 0);
        List<MemberStatus> voters =
                f.members().stream().filter(MemberStatus::voter).toList();
        put(figures, NodeFigure.VOTERS, voters.size());
        put(
                figures,
                NodeFigure.VOTERS_REACHABLE,
                voters.stream().filter(MemberStatus::reachable).count());
        put(figures, NodeFigure.TRANSFERS, f.transfers());
        put(figures, NodeFigure.TRANSFER_BYTES, f.transferBytes());
        put(figures, NodeFigure.LOG_BYTES, storage.logBytes());
        // A snapshot may have been taken since this view was published.
        put(figures, NodeFigure.LOG_ENTRIES, Math.max(0, f.lastIndex() - storage.snapshotIndex()));
        put(figures, NodeFigure.SNAPSHOT_INDEX, storage.snapshotIndex());
        put(figures, NodeFigure.DISK_FREE_BYTES, disk.usableBytes());
        put(figures, NodeFigure.DISK_WATERMARK_BYTES, disk.watermarkBytes());
        put(figures, NodeFigure.SENDS_REFUSED, f.storageFull() ? 1 : 0);
        put(figures, NodeFigure.PENDING_REQUESTS, f.pending());
        put(figures, NodeFigure.LEADER_CHANGES, leaderChanges);
        NodeTls tls = source.network().tls();
        if (tls != null) {
            put(figures, NodeFigure.CERTIFICATE_DAYS_LEFT, tls.daysLeft());
            put(figures, NodeFigure.PLAIN_CONNECTIONS, source.network().plainConnections());
        }
        return figures;
    }

    private static void put(Map<String, Double> figures, NodeFigure figure, Number value) {
        figures.put(figure.key(), value.doubleValue());
    }
}
