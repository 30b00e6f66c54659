package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A read-only view of the log of a stopped node, or of a copy, as the next start would recover it. */
public final class StoppedLog implements AutoCloseable {
    private final DiskDirectory disk;
    private final NodeIdentity identity;
    private final LogComponents parts;
    private final SegmentedLog log;

    private StoppedLog(DiskDirectory disk, NodeIdentity identity, LogComponents parts) {
        this.disk = disk;
        this.identity = identity;
        this.parts = parts;
        this.log = new SegmentedLog(parts, identity.clusterId());
    }

    /**
     * Reads the directory.
     *
     * @param salvage whether to read what remains of a corrupt directory instead of rejecting it, see
     *     {@link #corruption}
     * @throws WrongDirectoryException if a node uses it, or it has no data of a cluster, or that of a newer release
     * @throws CorruptLogException if it is corrupt, and nothing can be read or {@code salvage} is false
     */
    public static StoppedLog open(Path directory, BodyReader bodies, boolean salvage) {
        if (!Files.isDirectory(directory)) {
            throw new WrongDirectoryException(directory + " is no directory: give the data directory of a node");
        }
        try {
            return open(new DryRunDirectory(NioDirectory.open(directory)), bodies, salvage);
        } catch (IOException e) {
            throw new LogFailedException("cannot read " + directory + ": " + e, e);
        }
    }

    static StoppedLog open(DryRunDirectory disk, BodyReader bodies, boolean salvage) throws IOException {
        boolean opened = false;
        try {
            String owner = disk.lockedBy();
            if (owner != null) {
                throw new WrongDirectoryException(disk.path() + " is in use by " + owner + ": stop that one first");
            }
            NodeIdentity identity = LogInspector.identity(disk);
            if (identity == null
                    || (identity.clusterId() == null && !disk.list().contains(TermAndVote.NAME))) {
                throw new WrongDirectoryException(disk.path() + " holds no data of a cluster yet");
            }
            if (!salvage) {
                DataDirectory.checkTermAndVoteExist(disk, identity);
            }
            LogOptions options = LogOptions.defaults().withTailCacheBytes(0);
            var parts = new LogComponents(
                    disk,
                    identity.incarnation(),
                    options,
                    bodies,
                    task -> {},
                    salvage ? LogComponents.Purpose.SALVAGE : LogComponents.Purpose.INSPECTION);
            opened = true;
            return new StoppedLog(disk, identity, parts);
        } finally {
            if (!opened) {
                disk.close();
            }
        }
    }

    public NodeIdentity identity() {
        return identity;
    }

    public SegmentedLog log() {
        return log;
    }

    /** Returns a description of the corruption, or null if none was found in the data read. */
    public @Nullable String corruption() {
        return parts.corruption();
    }

    @Override
    public void close() {
        parts.close(new IOException("the log is read-only"));
        disk.close();
    }
}
