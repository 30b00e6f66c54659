package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;

/** Damage to a stopped member's files that cannot become missing bodies, so that its next start has to rejoin. */
enum StartupDamage {
    BOTH_COPIES_OF_THE_VOTE {
        @Override
        void apply(SimulatedDisk disk) {
            disk.flip("raft-state", 20, 1);
            disk.flip("raft-state", 4096 + 20, 1);
        }
    },
    MISSING_VOTE {
        @Override
        void apply(SimulatedDisk disk) {
            disk.remove("raft-state");
        }
    },
    SNAPSHOT_OR_FIRST_SEGMENT {
        @Override
        void apply(SimulatedDisk disk) {
            List<String> snapshots = files(disk, ".snap");
            String name = snapshots.isEmpty() ? segments(disk).get(0) : snapshots.get(snapshots.size() - 1);
            disk.flip(name, 40, 1);
        }
    },
    VERSION_OF_THE_NEWEST_SEGMENT {
        @Override
        void apply(SimulatedDisk disk) {
            List<String> segments = segments(disk);
            disk.flip(segments.get(segments.size() - 1), 11, 2);
        }
    },
    HEADER_OF_THE_NEWEST_SEGMENT {
        @Override
        void apply(SimulatedDisk disk) {
            List<String> segments = segments(disk);
            disk.flip(segments.get(segments.size() - 1), 12, 1);
        }
    };

    abstract void apply(SimulatedDisk disk);

    private static List<String> files(SimulatedDisk disk, String suffix) {
        return disk.list().stream()
                .filter(name -> name.endsWith(suffix) && !name.startsWith("damaged-"))
                .toList();
    }

    private static List<String> segments(SimulatedDisk disk) {
        return files(disk, ".seg").stream()
                .filter(name -> name.startsWith("log-"))
                .toList();
    }
}
