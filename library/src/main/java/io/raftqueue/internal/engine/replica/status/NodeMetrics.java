package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.Engine;
import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.Role;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.DiskStats;
import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.membership.JoinProblem;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.replica.status.StateHashes.StateHash;
import io.raftqueue.internal.engine.replica.status.StatusSource.Storage;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.internal.model.spi.VoterFigures;
import io.raftqueue.internal.model.spi.VoterStatus;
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
    Map<String, String> stats(
            ReplicaView f, Role role, @Nullable Member leader, StateHash hashed, @Nullable ErrorCode notReady) {
        Storage storage = source.storage();
        Map<String, String> stats = new TreeMap<>();
        stats.put("applied_index", Long.toString(f.log().appliedIndex()));
        stats.put("commit_index", Long.toString(f.log().commitIndex()));
        stats.put("fsm_pending", Long.toString(f.log().commitIndex() - f.log().appliedIndex()));
        stats.put(
                "last_contact",
                role == Role.LEADER
                        ? "0"
                        : f.leadership().leaderSilentMillis() < 0
                                ? "never"
                                : f.leadership().leaderSilentMillis() + "ms");
        stats.put("last_log_index", Long.toString(f.log().lastIndex()));
        stats.put("last_log_term", Long.toString(Math.max(0, f.log().lastTerm())));
        stats.put("last_snapshot_index", Long.toString(storage.snapshotIndex()));
        stats.put("last_snapshot_term", Long.toString(storage.snapshotTerm()));
        stats.put("latest_configuration", configuration(f));
        stats.put("latest_configuration_index", Long.toString(f.cluster().configurationIndex()));
        stats.put("num_peers", Long.toString(peers(f)));
        for (String version : List.of("protocol_version", "protocol_version_max", "protocol_version_min")) {
            stats.put(version, Integer.toString(PeerCodec.VERSION));
        }
        stats.put("snapshot_version_max", Integer.toString(CommandCodec.LEVEL));
        stats.put("snapshot_version_min", Integer.toString(CommandCodec.MIN_LEVEL));
        stats.put("state_hash", "%016x".formatted(hashed.hash()));
        stats.put("state_hash_index", Long.toString(hashed.index()));
        stats.put("state", role.title());
        stats.put("term", Long.toString(f.leadership().term()));
        stats.put("id", source.self().name());
        Transport transport = source.network().transport();
        stats.put("transport", transport.toString());
        stats.put("engine", (transport == Transport.DIRECT ? Engine.BUILT_IN : Engine.JGROUPS_RAFT).toString());
        stats.put(
                "cluster",
                f.cluster().id() == null ? "" : ClusterId.shortId(f.cluster().id()));
        stats.put("leader", leader == null ? "" : leader.id());
        stats.put("leader_raft_address", leader == null ? "" : leader.raftAddress());
        stats.put("leader_http_address", leader == null ? "" : leader.httpAddress());
        stats.put("queue_depth", Long.toString(source.queueDepth()));
        if (notReady != null) {
            stats.put("not_ready", notReady.text());
        }
        JoinProblem problem = f.cluster().joinProblem();
        if (problem != null && !problem.membersWithoutData().isEmpty()) {
            stats.put("members_without_data", String.join(",", problem.membersWithoutData()));
        }
        VoterStatus voters = f.cluster().voters();
        if (voters.target() > 0) {
            stats.put(
                    VoterFigures.STANDBYS,
                    VoterFigures.standbys(voters).stream()
                            .map(VoterStatus.Member::id)
                            .collect(Collectors.joining(",")));
        }
        stats.put("sends_refused", f.disks().sendRejectionReason(source.self().name()));
        stats.put("disks_nearly_full", String.join(", ", f.disks().nearlyFull()));
        return stats;
    }

    private long peers(ReplicaView f) {
        UUID self = source.self().incarnation();
        return f.cluster().configuration() == null
                ? 0
                : f.cluster().configuration().voters().stream()
                        .filter(m -> !m.incarnation().equals(self))
                        .count();
    }

    private static String configuration(ReplicaView f) {
        if (f.cluster().configuration() == null) {
            return "[]";
        }
        return f.cluster().configuration().members().stream()
                .map(m -> "{Suffrage:" + (m.voter() ? "Voter" : "Nonvoter") + " ID:" + m.id() + " Address:"
                        + m.raftAddress() + "}")
                .collect(Collectors.joining(" ", "[", "]"));
    }

    /** For JMX and {@code GET /metrics}. */
    Map<String, Double> gauges(ReplicaView f, long ageMillis, long leaderChanges, long now) {
        Map<String, Double> values = new TreeMap<>();
        Storage storage = source.storage();
        DiskStats disk = storage.disk();
        put(values, NodeFigure.COMMIT_P50_MILLIS, source.commitLatency().quantileMillis(0.5, now));
        put(values, NodeFigure.COMMIT_P99_MILLIS, source.commitLatency().quantileMillis(0.99, now));
        put(values, NodeFigure.FSYNC_P50_MILLIS, source.fsyncLatency().quantileMillis(0.5, now));
        put(values, NodeFigure.FSYNC_P99_MILLIS, source.fsyncLatency().quantileMillis(0.99, now));
        put(values, NodeFigure.FSYNC_RUNNING_MILLIS, source.fsyncLatency().runningMillis(now));
        put(values, NodeFigure.STATUS_AGE_MILLIS, ageMillis);
        put(values, NodeFigure.REMOVED, f.cluster().removed() ? 1 : 0);
        List<MemberStatus> voters =
                f.cluster().members().stream().filter(MemberStatus::voter).toList();
        put(values, NodeFigure.VOTERS, voters.size());
        put(
                values,
                NodeFigure.VOTERS_REACHABLE,
                voters.stream().filter(MemberStatus::reachable).count());
        if (f.cluster().voters().target() > 0) {
            values.put(VoterFigures.STANDBYS, (double)
                    VoterFigures.standbys(f.cluster().voters()).stream()
                            .filter(VoterStatus.Member::live)
                            .count());
        }
        put(
                values,
                NodeFigure.LAG_ENTRIES,
                Math.max(0, f.log().knownCommitIndex() - f.log().appliedIndex()));
        put(values, NodeFigure.TRANSFERS, f.activity().transfers());
        put(values, NodeFigure.TRANSFER_BYTES, f.activity().transferBytes());
        put(values, NodeFigure.LOG_BYTES, storage.logBytes());
        // A snapshot may have been taken since this view was published.
        put(values, NodeFigure.LOG_ENTRIES, Math.max(0, f.log().lastIndex() - storage.snapshotIndex()));
        put(values, NodeFigure.SNAPSHOT_INDEX, storage.snapshotIndex());
        put(values, NodeFigure.DISK_FREE_BYTES, disk.usableBytes());
        put(values, NodeFigure.DISK_WATERMARK_BYTES, disk.watermarkBytes());
        put(values, NodeFigure.SENDS_REFUSED, f.disks().storageFull() ? 1 : 0);
        put(values, NodeFigure.PENDING_REQUESTS, f.activity().pending());
        put(values, NodeFigure.LEADER_CHANGES, leaderChanges);
        put(values, NodeFigure.STATE_HEAP_BYTES, f.usage().heap());
        put(values, NodeFigure.STATE_HEAP_LIMIT_BYTES, f.usage().heapLimit());
        put(values, NodeFigure.BACKLOG_DISK_BYTES, f.usage().disk());
        put(values, NodeFigure.QUEUES, f.usage().queues());
        put(values, NodeFigure.QUEUES_LIMIT, f.usage().queueLimit());
        if (f.usage().diskLimit() >= 0) {
            put(values, NodeFigure.BACKLOG_DISK_LIMIT_BYTES, f.usage().diskLimit());
        }
        int findings = source.damage().findings();
        if (findings > 0) {
            values.put(RepairFigures.FINDINGS, (double) findings);
        }
        LogDamage.Status damage = source.damage().status();
        values.put(
                RepairFigures.DAMAGED_FILES, damage.files() + (source.damage().isSnapshotDamaged() ? 1.0 : 0.0));
        values.put(RepairFigures.MISSING_BODIES, (double) damage.bodies());
        if (source.verifiedAtMillis() > 0) {
            values.put(RepairFigures.VERIFIED_SECONDS, source.verifiedAtMillis() / 1000.0);
        }
        NodeTls tls = source.network().tls();
        if (tls != null) {
            put(values, NodeFigure.CERTIFICATE_DAYS_LEFT, tls.daysLeft());
            put(values, NodeFigure.CERTIFICATE_EXPIRING, tls.isExpiring() ? 1 : 0);
            put(values, NodeFigure.PLAIN_CONNECTIONS, source.network().plainConnections());
        }
        return values;
    }

    private static void put(Map<String, Double> values, NodeFigure metric, Number value) {
        values.put(metric.key(), value.doubleValue());
    }
}
