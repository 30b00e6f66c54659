package io.raftqueue;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time snapshot of a node's local state. Obtaining it contacts no other node and never blocks.
 *
 * @param clusterId four or more hex digits, for display; null until the node belongs to a cluster
 * @param leaderId null while no leader is known
 * @param notReady the reasons why the node cannot serve requests; empty if it is ready
 * @param stats the response of {@code GET /stats}, with sorted keys and string values
 * @param figures the gauges for JMX and {@code GET /metrics}, keyed by {@link NodeFigure#key()}
 * @param latencies the histograms {@code commit} (from submitting a batch of this node's commands to its commit) and
 *     {@code fsync} (of the log)
 * @param lastError the most recent error, or null if there was none
 * @param failed whether the node has stopped after an I/O error or because of a corrupt log, and should be closed
 * @param removed whether the node was removed from the cluster and can be stopped; false while the other members may
 *     still need it to commit its removal
 */
public record NodeStatus(
        String id,
        @Nullable String clusterId,
        Role role,
        @Nullable String leaderId,
        @Nullable String leaderRaftAddress,
        @Nullable String leaderHttpAddress,
        long term,
        long commitIndex,
        long appliedIndex,
        long lastLogIndex,
        List<MemberStatus> members,
        List<String> notReady,
        Map<String, String> stats,
        Map<String, Double> figures,
        Map<String, Histogram> latencies,
        @Nullable String lastError,
        boolean failed,
        boolean removed) {
    /**
     * Creates a status without latencies.
     *
     * @deprecated retained for compatibility with the first release
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone's annotations
    public NodeStatus(
            String id,
            @Nullable String clusterId,
            Role role,
            @Nullable String leaderId,
            @Nullable String leaderRaftAddress,
            @Nullable String leaderHttpAddress,
            long term,
            long commitIndex,
            long appliedIndex,
            long lastLogIndex,
            List<MemberStatus> members,
            List<String> notReady,
            Map<String, String> stats,
            Map<String, Double> figures,
            @Nullable String lastError,
            boolean failed,
            boolean removed) {
        this(
                id,
                clusterId,
                role,
                leaderId,
                leaderRaftAddress,
                leaderHttpAddress,
                term,
                commitIndex,
                appliedIndex,
                lastLogIndex,
                members,
                notReady,
                stats,
                figures,
                Map.of(),
                lastError,
                failed,
                removed);
    }

    /**
     * Returns whether the node can serve requests. A node that only rejects sends is still ready; see
     * {@link #sendsRefused}.
     */
    public boolean ready() {
        return notReady.isEmpty();
    }

    /**
     * Returns why the node is not ready, or null if it is. {@link #notReady} has the details for people.
     *
     * @since 0.6.0
     */
    public @Nullable ErrorCode notReadyCode() {
        return ready()
                ? null
                : Objects.requireNonNullElse(ErrorCode.fromText(stats.getOrDefault("not_ready", "")), ErrorCode.OTHER);
    }

    /**
     * Returns the ids of the members whose nearly full disks make the cluster reject sends, or an empty string if sends
     * are accepted. Receives are not affected.
     */
    public String sendsRefused() {
        return stats.getOrDefault("sends_refused", "");
    }

    /**
     * Returns a one-line summary of the members: {@code node01 Leader*, node02 Follower lag 0, node03 unreachable 12
     * s}.
     */
    public String summary() {
        List<String> standbys = List.of(stats.getOrDefault("standbys", "").split(",", -1));
        var line = new StringBuilder();
        for (MemberStatus m : members) {
            if (line.length() > 0) {
                line.append(", ");
            }
            line.append(m.id()).append(' ');
            if (!m.reachable() && !m.self()) {
                line.append("unreachable");
                if (m.lastContact() != null) {
                    line.append(' ').append(m.lastContact().toSeconds()).append(" s");
                }
            } else {
                line.append(standbys.contains(m.id()) ? "Standby" : m.role().title());
                if (m.role() == Role.LEADER) {
                    line.append('*');
                } else if (m.lag() >= 0) {
                    line.append(" lag ").append(m.lag());
                }
            }
        }
        return line.toString();
    }

    /**
     * The status in one line, for logs and exceptions: {@code node01 is Follower in term 3, leader node02, members
     * [..], commit index 17, applied 17}.
     */
    @Override
    public String toString() {
        return id + " is " + role.title() + " in term " + term + ", leader " + (leaderId == null ? "unknown" : leaderId)
                + ", members [" + summary() + "], commit index " + commitIndex + ", applied " + appliedIndex;
    }
}
