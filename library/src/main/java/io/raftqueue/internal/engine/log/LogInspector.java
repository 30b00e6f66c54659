package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks and prints a data directory without changing it, for {@code log verify} and {@code log dump}. It rejects the
 * directory of a running node, because writes in progress would look like corruption.
 */
public final class LogInspector {
    private static final int DUMPED_BYTES = 24;

    private final DryRunDirectory disk;

    private LogInspector(DryRunDirectory disk) {
        this.disk = disk;
    }

    public static LogInspector of(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(directory.toString(), null, "there is no such directory");
        }
        return of(NioDirectory.open(directory));
    }

    static LogInspector of(DiskDirectory directory) {
        return new LogInspector(new DryRunDirectory(directory));
    }

    /**
     * The result of a check.
     *
     * @param intact whether a node can start from this directory, and all records are intact
     * @param lines a human-readable description of the content and any corruption
     */
    public record Report(boolean intact, List<String> lines) {
        public Report {
            lines = List.copyOf(lines);
        }
    }

    private interface Inspection {
        void of(LogComponents parts) throws IOException;
    }

    /** Performs a dry run of recovery and also reads every record. */
    public Report verify() {
        List<String> lines = new ArrayList<>();
        boolean intact = inspect(lines::add, parts -> {
            long[] records = new long[1];
            for (Segment segment : segments(parts)) {
                read(segment, parts, record -> records[0]++);
            }
            lines.add("whole: " + records[0] + " records read");
        });
        return new Report(intact, lines);
    }

    /** Prints one line per record. At the first corruption, prints a line about it and returns false. */
    public boolean dump(Consumer<String> out) {
        return inspect(out, parts -> {
            for (Segment segment : segments(parts)) {
                out.accept(segment.name + ", " + segment.capacity + " bytes");
                read(segment, parts, record -> out.accept(describe(record)));
            }
        });
    }

    /** Opens the log as startup does. Returns whether it is free of corruption. */
    private boolean inspect(Consumer<String> out, Inspection inspection) {
        try {
            if (reportIfLocked(out)) {
                return false;
            }
            NodeIdentity identity = identity(disk);
            if (identity == null) {
                out.accept("no node yet: the first start ended before it wrote anything else");
                return true;
            }
            DataDirectory.checkTermAndVoteExist(disk, identity);
            out.accept("node " + identity.name() + ", incarnation " + identity.incarnation() + ", epoch "
                    + identity.epoch() + ", "
                    + (identity.clusterId() == null ? "in no cluster" : "cluster " + identity.clusterId()));
            LogOptions options = LogOptions.defaults().withTailCacheBytes(0);
            LogComponents parts = new LogComponents(
                    disk,
                    identity.incarnation(),
                    options,
                    (payload, slot) -> new ByteSource.Range(0, payload.length()),
                    task -> {});
            try {
                describe(parts, out);
                inspection.of(parts);
            } finally {
                parts.close(null);
            }
            return true;
        } catch (LogException | IOException e) {
            if (!reportIfLockedQuietly(out)) {
                out.accept("DAMAGED: " + e.getMessage());
            }
            return false;
        }
    }

    /** Prints the owner and returns true if a node is using the directory. */
    private boolean reportIfLocked(Consumer<String> out) throws IOException {
        String owner = disk.lockedBy();
        if (owner != null) {
            out.accept("IN USE: " + disk.path() + " is in use by " + owner
                    + ": stop that one first, or check a copy that was made while it was stopped");
        }
        return owner != null;
    }

    private boolean reportIfLockedQuietly(Consumer<String> out) {
        try {
            return reportIfLocked(out);
        } catch (IOException unknown) {
            return false;
        }
    }

    /** Returns the identity, or null if the first start was interrupted before writing it. */
    static @Nullable NodeIdentity identity(DiskDirectory disk) throws IOException {
        List<String> names = disk.list();
        DataDirectory.checkFormat(disk, names);
        RejoinFiles.checkNotRejoining(disk);
        if (names.contains(IdentityFile.NAME)) {
            return IdentityFile.read(disk);
        }
        if (!names.contains(DataDirectory.FORMAT_FILE)) {
            throw new WrongDirectoryException(disk.path() + " is no data directory: it has no " + IdentityFile.NAME);
        }
        DataDirectory.checkUnused(disk, names);
        return null;
    }

    private static void describe(LogComponents parts, Consumer<String> out) {
        out.accept("term " + parts.state.term() + ", "
                + (parts.state.vote() == null ? "no vote" : "voted for " + parts.state.vote()));
        SnapshotFile snapshot = parts.snapshots.newest();
        out.accept(
                snapshot.snapshot().index() == 0
                        ? "no snapshot"
                        : "snapshot of entry " + snapshot.snapshot().index() + ", term "
                                + snapshot.snapshot().term() + ", state of "
                                + snapshot.snapshot().state().size() + " bytes, "
                                + snapshot.queues().stream()
                                        .mapToLong(q -> q.next() - q.head())
                                        .sum()
                                + " messages waiting in " + snapshot.queues().size() + " queues");
        long first = parts.segments.firstContiguous();
        out.accept(
                first == 0
                        ? "no entries after " + parts.writer.written()
                        : "entries " + first + " to " + parts.writer.written());
        if (parts.discardedTail != null) {
            out.accept("torn: " + parts.discardedTail);
        }
    }

    private static List<Segment> segments(LogComponents parts) {
        List<Segment> all = new ArrayList<>(List.of(parts.segments.all()));
        parts.compacted.all().forEach(file -> all.add(file.segment));
        return all;
    }

    private void read(Segment segment, LogComponents parts, Consumer<SegmentCursor> action) throws IOException {
        DiskFile file = segment.file();
        SegmentCursor cursor = new SegmentCursor(
                file, SegmentHeader.BYTES, Math.min(segment.capacity, file.size()), parts.checksum, 1 << 20);
        for (long i = segment.firstIndex(); !segment.isEmpty() && i <= segment.lastIndex(); i++) {
            if (cursor.nextConfirmed() != SegmentCursor.ReadResult.RECORD
                    || cursor.entry().index() != i) {
                throw new CorruptLogException(
                        disk, segment.name, cursor.recordStart(), "record " + i + ": " + cursor.failureReason());
            }
            action.accept(cursor);
        }
    }

    private static String describe(SegmentCursor record) {
        Entry entry = record.entry();
        byte[] payload = entry.payload();
        return "  " + record.recordStart() + ": entry " + entry.index() + ", term " + entry.term() + ", time "
                + entry.time() + (entry.internal() ? ", internal" : "") + ", " + payload.length + " bytes "
                + HexFormat.of().formatHex(payload, 0, Math.min(DUMPED_BYTES, payload.length));
    }
}
