package io.raftqueue.internal.engine.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.DurableFile;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * What the durable files of a member show, and which of them were damaged. No code of the log is involved.
 *
 * @param present the markers of the bodies in any file, also a damaged one or one of a log that is being replaced
 * @param clean those that the log can use: no flipped bit is in their file, in its index, or in a file that a start needs
 * @param damagedFiles the files of the log that have flipped bits
 * @param mayNotStart whether the next start may have to rejoin, which needs a leader
 * @param recordsDamage whether the directory's format says that bodies are missing
 * @param rejoining whether the directory has the marker of a rejoin
 * @param keepsOldLog whether it has the renamed segments of a log that is being replaced
 * @param newestCompactedFile the name of the newest file that holds bodies without their entries; empty if there is none
 */
record DiskView(
        BitSet present,
        BitSet clean,
        List<String> damagedFiles,
        boolean mayNotStart,
        boolean recordsDamage,
        boolean rejoining,
        boolean keepsOldLog,
        String newestCompactedFile) {
    private static final String OLD_LOG = "damaged-";
    static final String INCOMING_SNAPSHOT = "snapshot-000000000000.snap.tmp";
    private static final int DAMAGE_FLAG = 4;

    private static final int FIRST_RECORD = 64;
    private static final int RECORD_HEADER_BYTES = 36;

    /** Where a segment has the index of its first entry. */
    private static final int FIRST_INDEX = FIRST_RECORD + 8;

    static DiskView of(SimulatedDisk disk) {
        List<DurableFile> files = disk.durableFiles();
        Set<String> names = disk.names();
        List<String> damaged = new ArrayList<>();
        files.stream()
                .filter(file -> file.damaged() && !file.name().startsWith(OLD_LOG))
                .forEach(file -> damaged.add(file.name()));
        boolean isRenaming = names.contains("rejoin")
                && names.stream().anyMatch(name -> name.startsWith(OLD_LOG))
                && !names.contains(OLD_LOG + "node.id");
        boolean mayNotStart = names.contains("node.id") && !names.contains("raft-state") && !isRenaming;
        for (String name : damaged) {
            mayNotStart |= isNeededAtStart(name, disk);
        }
        var present = new BitSet();
        var clean = new BitSet();
        var tainted = new BitSet();
        boolean keepsOldLog = false;
        String compacted = "";
        for (DurableFile file : files) {
            String name = file.name();
            if (name.endsWith(".seg")) {
                present.or(file.markers());
                compacted = name.startsWith("carried-") ? name : compacted;
                if (name.startsWith(OLD_LOG)) {
                    keepsOldLog = true;
                } else {
                    boolean touched = !damaged.isEmpty() && (file.damaged() || damaged.contains(indexOf(name)));
                    (touched || mayNotStart ? tainted : clean).or(file.markers());
                }
            }
        }
        clean.andNot(tainted); // a rewritten body is in two files, and only one of them counts
        return new DiskView(
                present,
                clean,
                damaged,
                mayNotStart,
                recordsDamage(disk),
                names.contains("rejoin"),
                keepsOldLog,
                compacted);
    }

    private static boolean isNeededAtStart(String name, SimulatedDisk disk) {
        return name.startsWith("log-")
                ? !name.endsWith(".offsets") && !isBeforeSnapshot(name.replace(".idx", ".seg"), disk)
                : name.startsWith("snapshot-") || name.equals("raft-state");
    }

    /** Whether a later segment begins with an entry that the newest snapshot covers. A start replays all other segments. */
    private static boolean isBeforeSnapshot(String segment, SimulatedDisk disk) {
        long snapshot = disk.names().stream()
                .filter(name -> name.startsWith("snapshot-") && name.endsWith(".snap"))
                .mapToLong(name -> Long.parseLong(name.replaceAll("\\D", "")))
                .max()
                .orElse(0);
        return disk.names().stream()
                .filter(name -> name.startsWith("log-") && name.endsWith(".seg") && name.compareTo(segment) > 0)
                .limit(1)
                .map(name -> ByteBuffer.wrap(disk.bytes(name)))
                .mapToLong(next -> next.limit() < FIRST_INDEX + Long.BYTES ? 0 : next.getLong(FIRST_INDEX))
                .anyMatch(first -> first > 0 && first <= snapshot);
    }

    /** Returns how many bytes damage at this position makes unreadable: its record if it hits a payload, and otherwise any. */
    static long bytesAtStake(SimulatedDisk disk, String file, int position) {
        ByteBuffer bytes = ByteBuffer.wrap(disk.bytes(file));
        int at = FIRST_RECORD;
        while (file.endsWith(".seg") && position >= at + RECORD_HEADER_BYTES) {
            int length = bytes.getInt(at + 4);
            if (length <= 0 || position - at - RECORD_HEADER_BYTES < length) {
                return length <= 0 ? Integer.MAX_VALUE : length;
            }
            at += RECORD_HEADER_BYTES + length;
        }
        return Integer.MAX_VALUE;
    }

    static boolean isEmptySegment(SimulatedDisk disk, String segment) {
        ByteBuffer bytes = ByteBuffer.wrap(disk.bytes(segment));
        return bytes.limit() < FIRST_INDEX + Long.BYTES || bytes.getLong(FIRST_INDEX) == 0;
    }

    static String indexOf(String segment) {
        return segment.replace(".seg", ".idx");
    }

    private static boolean recordsDamage(SimulatedDisk disk) {
        String format = disk.names().contains("FORMAT") ? new String(disk.bytes("FORMAT"), US_ASCII).strip() : "";
        int number = format.indexOf(' ') + 1;
        return number > 0 && ((Integer.parseInt(format.substring(number)) - 1) & DAMAGE_FLAG) != 0;
    }

    static boolean isReceivingSnapshot(SimulatedDisk disk) {
        return disk.names().contains(INCOMING_SNAPSHOT);
    }

    String describe() {
        return (damagedFiles.isEmpty() ? "" : ", damaged " + damagedFiles)
                + (recordsDamage ? ", repairing" : "")
                + (rejoining ? ", rejoining" : "");
    }

    boolean hasDamage() {
        return mayNotStart || recordsDamage || !damagedFiles.isEmpty();
    }
}
