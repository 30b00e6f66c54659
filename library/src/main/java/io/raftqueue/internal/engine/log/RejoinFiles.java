package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The file operations with which a node replaces a damaged log, as if it had lost its disk. Each step is durable before the
 * next one begins, and can be repeated after a crash:
 *
 * <ol>
 *   <li>The format number rises, so that older releases refuse the directory.
 *   <li>The {@link RejoinMarker} is written. From here on the old log is never opened, because a log of which some files were
 *       renamed could look intact, and its node would vote without the entries that it has acknowledged.
 *   <li>The log's files get the prefix {@value #PREFIX}, as do copies of the identity and the format.
 *   <li>A new incarnation replaces the identity. It starts with an empty log, and the leader adds it in place of the old one.
 *   <li>The renamed files are deleted, then the marker, and the format number returns.
 * </ol>
 */
final class RejoinFiles {
    static final String PREFIX = "damaged-";

    private static final String OLD_IDENTITY = PREFIX + IdentityFile.NAME;
    private static final Set<String> LOG_FILES =
            Set.of(TermAndVote.NAME, DurableWatermark.NAME, ClockFile.NAME, DamageFile.NAME, RestoredFile.NAME);

    private RejoinFiles() {}

    /** Steps 1 and 2. */
    static void begin(DiskDirectory disk, RejoinMarker marker) throws IOException {
        DataDirectory.writeFormatFile(disk, DataDirectory.FORMAT_FILE, format(disk) + DataDirectory.REJOIN_FLAG);
        marker.write(disk);
    }

    /** Steps 3 and 4, unless they are complete. */
    static void replaceIncarnation(DiskDirectory disk, RejoinMarker marker, Supplier<UUID> uuids) throws IOException {
        NodeIdentity old = IdentityFile.read(disk);
        if (!old.incarnation().equals(marker.damagedIncarnation())) {
            return;
        }
        // The copy of the identity is written last, so it shows that the old log is completely renamed.
        // Log files without the prefix are then deleted: they are from an interrupted step 4,
        // or from a new log that was damaged before it had caught up.
        boolean keep = !disk.list().contains(OLD_IDENTITY);
        for (String name : disk.list()) {
            if (belongsToLog(name) && keep) {
                disk.rename(name, PREFIX + name);
            } else if (belongsToLog(name)) {
                disk.delete(name);
            }
        }
        disk.sync();
        if (keep) {
            DataDirectory.writeFormatFile(disk, PREFIX + DataDirectory.FORMAT_FILE, format(disk));
            IdentityFile.replace(disk, OLD_IDENTITY, old);
        }
        DataDirectory.writeDamageFlag(disk, false);
        UUID incarnation = uuids.get();
        TermAndVote.create(disk, new Checksum(incarnation)).close(); // a member without them counts as damaged
        IdentityFile.replace(
                disk,
                IdentityFile.NAME,
                new NodeIdentity(old.name(), incarnation, old.epoch(), marker.clusterId(), false));
    }

    private static boolean belongsToLog(String name) {
        return LOG_FILES.contains(name)
                || SnapshotFile.isName(name)
                || BodyOffsets.isName(name)
                || SegmentHeader.sequenceOf(name) >= 0
                || SegmentHeader.sequenceOf(SegmentHeader.Kind.LOG, name, SegmentSummary.SUFFIX) >= 0
                || SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, name, ".seg") >= 0;
    }

    /** Returns the renamed files, without any of the operator's that happen to have the prefix. */
    private static List<String> damagedFiles(DiskDirectory disk) throws IOException {
        return disk.list().stream()
                .filter(name -> name.startsWith(PREFIX) && belongsToLog(name.substring(PREFIX.length())))
                .toList();
    }

    static void deleteDamagedFiles(DiskDirectory disk) throws IOException {
        for (String name : damagedFiles(disk)) {
            disk.delete(name);
        }
        disk.delete(PREFIX + DataDirectory.FORMAT_FILE);
        disk.delete(OLD_IDENTITY);
        disk.sync();
    }

    /** Step 5. */
    static void finish(DiskDirectory disk) throws IOException {
        deleteDamagedFiles(disk);
        disk.delete(RejoinMarker.NAME);
        disk.sync();
        DataDirectory.writeFormat(disk, format(disk));
    }

    private static int format(DiskDirectory disk) throws IOException {
        return DataDirectory.readFormat(disk, disk.list());
    }

    /** Refuses offline commands, which would take an incomplete log for the node's data. */
    static void checkNotRejoining(DiskDirectory disk) throws IOException {
        if (disk.list().contains(RejoinMarker.NAME)) {
            throw new WrongDirectoryException("data directory " + disk.path()
                    + " was damaged, and its node has not finished rejoining its cluster: start it while a majority of the"
                    + " others runs. If that majority is lost, see \"A directory does not open\" in"
                    + " server-launcher/docs/troubleshooting.md");
        }
    }
}
