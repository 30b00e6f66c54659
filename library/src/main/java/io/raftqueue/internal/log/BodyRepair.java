package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.util.List;

/**
 * The disk work of a repair: it reads bodies for this member or another one, and stores those that are missing here in compacted files.
 * Each step is complete in itself, so a repair continues after a crash wherever it was. All methods block, and are thread-safe.
 */
public final class BodyRepair {
    /** The bodies of one step. Files of this size are merged later. */
    private static final long STEP_BYTES = 2 << 20;

    private final LogComponents parts;

    BodyRepair(LogComponents parts) {
        this.parts = parts;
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
        write(own.trusted(wanted, List.of()));
        return own.covered();
    }

    /**
     * Stores the bodies that another member has supplied.
     *
     * @throws NoSpaceException if they do not fit
     */
    public void store(List<MessageRange> wanted, BodyCopies supplied) {
        List<MessageRange> unconfirmed =
                supplied.corrected().stream().map(BodyCopies::rangeOf).toList();
        BodyCopies own = new BodyCollector(parts, Long.MAX_VALUE).collect(unconfirmed);
        write(supplied.trusted(wanted, own.corrected()));
    }

    private void write(List<byte[]> records) {
        // Takes wait for the repair, so it may use most of the space that is kept for draining.
        long keptFree = SegmentPreallocator.margin(parts.options.segmentBytes()) / 4;
        parts.snapshots.publishing.lock();
        try {
            parts.gate.check();
            parts.reserve.useFor(() -> {
                try (Compaction copy = new Compaction(parts, keptFree, bytes -> {})) {
                    copy.write(records);
                    copy.publish();
                }
            });
            parts.damage.refresh();
        } catch (DiskFullException e) {
            throw new NoSpaceException(
                    "not enough disk space for the repaired messages in " + parts.disk.path() + " (" + e.getMessage()
                            + ")",
                    e);
        } catch (IOException e) {
            throw parts.gate.fail("storing repaired messages", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }
}
