package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;

/** Damage to a stopped member's files that cannot become missing bodies, so that its next start has to rejoin. */
enum StartupDamage {
    BOTH_COPIES_OF_THE_VOTE,
    MISSING_VOTE,
    SNAPSHOT_OR_FIRST_SEGMENT,
    VERSION_OF_THE_NEWEST_SEGMENT,
    HEADER_OF_THE_NEWEST_SEGMENT;

    void apply(SimulatedDisk disk) {
        List<String> segments = disk.list("log-", ".seg");
        List<String> snapshots = disk.list("snapshot-", ".snap");
        switch (this) {
            case BOTH_COPIES_OF_THE_VOTE -> {
                disk.flip("raft-state", 20, 1);
                disk.flip("raft-state", 4096 + 20, 1);
            }
            case MISSING_VOTE -> disk.remove("raft-state");
            case SNAPSHOT_OR_FIRST_SEGMENT -> disk.flip(snapshots.isEmpty() ? segments.get(0) : last(snapshots), 40, 1);
            case VERSION_OF_THE_NEWEST_SEGMENT -> disk.flip(last(segments), 11, 2);
            case HEADER_OF_THE_NEWEST_SEGMENT -> disk.flip(last(segments), 12, 1);
        }
    }

    private static String last(List<String> names) {
        return names.get(names.size() - 1);
    }
}
