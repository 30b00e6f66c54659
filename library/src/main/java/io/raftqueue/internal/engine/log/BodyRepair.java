package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The disk work of a repair: it reads bodies for this member or another one, and stores those that are missing here in compacted files.
 * Each step is complete in itself, so a repair continues after a crash wherever it was. All methods block, and are thread-safe.
 */
public final class BodyRepair {
    /** The bodies of one step, which a slow link must carry within the response timeout. Files of this size are merged later. */
    private static final long STEP_BYTES = 512 << 10;

    private static final int MAX_RANGES_PER_STEP = 2_048;

    private final LogComponents parts;

    BodyRepair(LogComponents parts) {
        this.parts = parts;
    }

    /** Returns as many ranges as one step takes. */
    public static List<MessageRange> firstOf(List<MessageRange> wanted) {
        return wanted.subList(0, Math.min(MAX_RANGES_PER_STEP, wanted.size()));
    }

    /** Begins a verification of the damaged files. */
    public LogVerifier recheck() {
        return new LogVerifier(parts, true);
    }

    /** Whether to write a snapshot: to replace a damaged one, or if other damage remains and it is likely to fit without the reserve. */
    public boolean needsSnapshot(DiskStats disk) {
        boolean damaged = !missing().isEmpty() || parts.damage.status().files() > 0;
        boolean fits = disk.usableBytes() >= parts.snapshots.newestBytes() + margin();
        return parts.damage.isSnapshotDamaged() || (damaged && fits);
    }

    /**
     * Returns the missing bodies that are not known to be unreadable. Throws unless sends would still be accepted after their copies of this
     * size have replaced the damaged files. Those of a topic are larger, because each subscriber gets its own.
     */
    public List<MessageRange> toCopy(long bytes, DiskStats disk) {
        long freed = parts.damage
                .files()
                .mapToLong(file -> file.damaged ? file.capacity : 0)
                .sum();
        if (bytes - freed > Math.max(0, disk.usableBytes() - disk.watermarkBytes())) {
            throw noSpace(new DiskFullException(
                    "their copies need " + bytes + " bytes; they are read from the damaged files meanwhile"));
        }
        return MessageRange.without(missing(), parts.damage.status().unreadable());
    }

    /** Returns the missing bodies, ordered by queue and ID. */
    public List<MessageRange> missing() {
        parts.snapshots.publishing.lock();
        try {
            parts.damage.refresh();
            return parts.damage.missing();
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    /** Returns what this log holds of the first of the wanted bodies. */
    public BodyCopies read(List<MessageRange> wanted) {
        return new BodyCollector(parts, STEP_BYTES).collect(wanted);
    }

    /**
     * Copies the first of the wanted bodies out of the intact records of the damaged files, and returns how many it has looked for.
     *
     * @throws NoSpaceException if they do not fit
     */
    public long copyIntact(List<MessageRange> wanted) {
        BodyCopies own = read(wanted);
        write(own.trusted(wanted, List.of()), Long.MAX_VALUE);
        return own.covered();
    }

    /**
     * Stores the bodies that another member has supplied. They may use the free space beside the reserve, and half of a released
     * reserve: the queues cannot drain without them, so nothing else would free that space.
     *
     * @throws NoSpaceException if they do not fit
     */
    public void store(List<MessageRange> wanted, BodyCopies supplied) {
        List<MessageRange> unconfirmed =
                supplied.corrected().stream().map(BodyCopies::rangeOf).toList();
        BodyCopies own = new BodyCollector(parts, Long.MAX_VALUE).collect(unconfirmed);
        long maxKeptFree = parts.reserve.isPresent() ? margin() : parts.reserve.bytes() / 2;
        List<byte[]> witness = new ArrayList<>(own.corrected());
        witness.addAll(own.intact()); // offsets can find intact bodies in a damaged record
        write(supplied.trusted(wanted, witness), maxKeptFree);
    }

    private long margin() {
        return SegmentPreallocator.margin(parts.options.segmentBytes());
    }

    private NoSpaceException noSpace(DiskFullException full) {
        return new NoSpaceException(
                "not enough disk space for the repaired messages in " + parts.disk.path() + " (" + full.getMessage()
                        + ")",
                full);
    }

    /** @param maxKeptFree limits the space that is left for draining, apart from that of the next snapshot */
    private void write(List<byte[]> records, long maxKeptFree) {
        parts.snapshots.publishing.lock();
        try {
            parts.gate.check();
            // Takes may wait for the repair, so it may pass the watermark. It leaves what draining needs.
            long forDraining =
                    Math.min(parts.options.watermarkOf(parts.disk.totalBytes()) / 2, 2 * parts.reserve.bytes());
            long keptFree = Math.min(maxKeptFree, Math.max(margin(), forDraining) + parts.reserve.missingBytes())
                    + parts.snapshots.spaceForNext();
            if (!parts.reserve.isPresent()) { // it no longer covers a small snapshot, without which no file is freed
                keptFree = Math.max(keptFree, parts.snapshots.newestBytes() + margin() / 2);
            }
            try (Compaction copy = new Compaction(parts, keptFree, bytes -> {})) {
                copy.write(records);
                copy.publish();
            }
            parts.damage.refresh();
        } catch (DiskFullException e) {
            throw noSpace(e);
        } catch (IOException e) {
            throw parts.gate.fail("storing repaired messages", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }
}
