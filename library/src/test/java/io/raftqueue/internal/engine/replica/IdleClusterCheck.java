package io.raftqueue.internal.engine.replica;

import java.util.List;

/**
 * Checks a drained, idle cluster: whatever happened before, members hold few resources, write nothing and send little.
 * The bounds depend on the cluster's size and segments, but not on the traffic, so a leak exceeds them.
 */
final class IdleClusterCheck {
    /**
     * How long the log retains taken bodies for callers that have not read them, plus the wait for the next
     * reclamation.
     */
    private static final int UNREAD_SECONDS = 6 + 4;
    /**
     * Reclamation runs every three seconds, file by file. Each pass deletes the garbage that the previous one found.
     */
    private static final int WINDOW_SECONDS = 4;

    private static final int MAX_WINDOWS = 20; // outcomes expire for 30 s, and a snapshot follows 20 s later

    private static final int DISK = 144 << 10;

    /** The active one, the next one, the reserve, and one that the last snapshot ends in. */
    private static final int SEGMENTS = 4;

    private static final int FILES = 18;
    private static final int OPEN_FILES = 9;
    private static final int STATE = 2 << 10;
    private static final int STATE_PER_MEMBER = 100;
    private static final int INDEX_PER_SEGMENT = 2 << 10;
    private static final int INDEX_PER_BODY_QUEUE = 1 << 10;
    /** Heartbeats, the probes of readiness and their responses, for each member and second. */
    private static final int MESSAGES_WITH_LEADER = 20;

    /** Presence and reports, for each pair of members and second. */
    private static final int MESSAGES_PER_PAIR = 5;

    private final SimulatedNodes nodes;
    private final NodeDelivery delivery;
    /** Small enough for heartbeats to arrive between steps. */
    private final int stepMillis;

    IdleClusterCheck(SimulatedNodes nodes, NodeDelivery delivery) {
        this.nodes = nodes;
        this.delivery = delivery;
        this.stepMillis = nodes.network.oneWayNanos > 0 ? 250 : 500;
    }

    void run(List<SimulatedMember> members) {
        // A clock drift of 10% would be persisted every few seconds, whereas real drift is persisted less than once an
        // hour.
        members.forEach(m -> m.clockRate = 1);
        advance(UNREAD_SECONDS);
        // Read the term only now, because a leader being removed transfers leadership first. A removed member may have
        // a stale term.
        long term = newestTerm(members);
        long changes = 1;
        for (int i = 0; i < MAX_WINDOWS && changes > 0 && nodes.violations.isEmpty(); i++) {
            long sent = nodes.network.sent();
            changes = -changes(members);
            advance(WINDOW_SECONDS);
            changes += changes(members);
            // A repair waits between its steps, and an abandoned transfer for its timeout. Both must end.
            changes += members.stream()
                    .filter(m -> m.core.log.damage().status().exists()
                            || m.core.log.damage().isSnapshotDamaged()
                            || isTransferring(m))
                    .count();
            require(
                    "all members",
                    nodes.network.sent() - sent,
                    WINDOW_SECONDS * maxMessagesPerSecond(),
                    "messages sent while idle");
        }
        require("all members", changes, 0, "recurring disk writes");
        if (newestTerm(members) != term) {
            nodes.reportViolation("election: all members are up and responding, but term " + term
                    + " ended; now there is term " + newestTerm(members));
        }
        for (SimulatedMember m : members) {
            ResourceUsage f = ResourceUsage.of(m);
            List<String> spares = sparesFromACrash(m);
            long spareBytes =
                    spares.stream().mapToLong(name -> m.disk.bytes(name).length).sum();
            require(
                    m.name,
                    f.disk() - spareBytes,
                    DISK + SEGMENTS * f.segment() + retainedBytes(members) + oversize(m),
                    "bytes on disk");
            require(m.name, f.files() - spares.size(), FILES, "files");
            require(m.name, f.open(), OPEN_FILES, "open files");
            require(
                    m.name,
                    f.state(),
                    STATE
                            + STATE_PER_MEMBER * nodes.members.size()
                            + nodes.committed.invariants.cachedResultBytes()
                            + nodes.workers.stream()
                                    .mapToLong(SimulatedWorkers::recordBytes)
                                    .sum(),
                    "bytes of state");
            require(m.name, f.index(), maxIndexBytes(m), "bytes of memory for its log's index");
            require(m.name, f.calls(), 0, "open calls and unread takes");
        }
    }

    /** A leader's mere request does not count: one for a member that is down recurs, and each is refused in the next batch. */
    private static boolean isTransferring(SimulatedMember m) {
        return m.core.transfers.isActive()
                && (!m.leads() || m.core.transfers.sending() > 0 || DiskView.isReceivingSnapshot(m.disk));
    }

    /** A crash leaves the segments of the entries that were not written yet. The log keeps them for later entries. */
    private static List<String> sparesFromACrash(SimulatedMember m) {
        return m.segmentsAtStart.stream()
                .filter(name -> m.disk.names().contains(name) && DiskView.isEmptySegment(m.disk, name))
                .skip(1)
                .toList();
    }

    /** The active segment may have been created for a large entry that was never stored. */
    private long oversize(SimulatedMember m) {
        int largest = m.disk.list("log-", ".seg").stream()
                .mapToInt(name -> m.disk.bytes(name).length)
                .max()
                .orElse(0);
        return Math.max(0, largest - nodes.logOptions.segmentBytes());
    }

    /** The others retain entries for a member that is gone. */
    private long retainedBytes(List<SimulatedMember> members) {
        return nodes.committed.configuration.members().size() > members.size()
                ? 2L * nodes.oracle.plan.segmentBytes()
                : 0;
    }

    private long maxMessagesPerSecond() {
        long members = Math.max(
                nodes.committed.configuration.members().size(),
                nodes.members.stream().filter(m -> m.up).count());
        return members * (MESSAGES_WITH_LEADER + MESSAGES_PER_PAIR * (members - 1));
    }

    /** Only the existing files and queues may take memory. With workers, a queue has secondary bodies too. */
    private long maxIndexBytes(SimulatedMember member) {
        long segments = member.disk.list().stream()
                .filter(name -> name.endsWith(".seg"))
                .count();
        long bodyQueues = member.core.stateWatcher.all().size() * (nodes.workers.isEmpty() ? 1L : 2L);
        return INDEX_PER_SEGMENT * segments + INDEX_PER_BODY_QUEUE * bodyQueues;
    }

    private static long newestTerm(List<SimulatedMember> members) {
        return members.stream().mapToLong(m -> m.core.consensus.term()).max().orElseThrow();
    }

    private static long changes(List<SimulatedMember> members) {
        return members.stream().mapToLong(m -> m.disk.operations()).sum();
    }

    private void require(String subject, long actual, long limit, String resource) {
        if (actual > limit) {
            nodes.reportViolation("resources: drained and idle, " + subject + " has " + actual + " " + resource
                    + ", at most " + limit + " are allowed");
        }
    }

    private void advance(int seconds) {
        for (int i = 0; i < seconds * 1_000 / stepMillis && nodes.violations.isEmpty(); i++) {
            nodes.advance(stepMillis);
            delivery.deliverAll();
            nodes.processResults();
        }
    }
}
