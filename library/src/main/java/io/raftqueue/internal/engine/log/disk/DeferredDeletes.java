package io.raftqueue.internal.engine.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes files, also those that Windows keeps while some program has them open. Such a file gets an empty marker,
 * {@code NAME.deleted}, and no longer counts as part of the directory. A list in memory would not do: after a crash,
 * the file would be back, and recovery relies on the order of deletions. Markers count on every system, because a
 * directory may be moved. Thread-safe.
 */
final class DeferredDeletes {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredDeletes.class);
    private static final String MARKER = ".deleted";

    private final Path directory;
    private final FilesInUse inUse;

    /** The files that have a marker, and since when by {@link System#nanoTime}. */
    @GuardedBy("this")
    private final Map<String, Long> deferred = new HashMap<>();

    @GuardedBy("this")
    private final Set<String> reported = new HashSet<>();

    DeferredDeletes(Path directory, FilesInUse inUse) {
        this.directory = directory;
        this.inUse = inUse;
    }

    /** Returns the names without the markers and their files. */
    static List<String> visible(List<String> names) {
        Set<String> all = new HashSet<>(names);
        return names.stream()
                .filter(name -> !name.endsWith(MARKER) && !all.contains(name + MARKER))
                .toList();
    }

    /** Takes over the markers of an earlier process. Only the holder of the directory's lock may do so. */
    synchronized void adopt(List<String> names) {
        for (String name : names) {
            if (name.endsWith(MARKER) && name.length() > MARKER.length()) {
                String marked = name.substring(0, name.length() - MARKER.length());
                inUse.beginChange(marked);
                deferred.put(marked, System.nanoTime());
            }
        }
    }

    /** Deletes the file now or later. Either is durable after the next sync of the directory. */
    void delete(String name) throws IOException {
        inUse.beginChange(name);
        try {
            if (!PortableFiles.tryDelete(directory.resolve(name))) {
                defer(name);
            }
        } finally {
            endChangeUnlessDeferred(name);
        }
    }

    private synchronized void endChangeUnlessDeferred(String name) {
        if (!deferred.containsKey(name)) {
            inUse.endChange(name);
        }
    }

    private synchronized void defer(String name) throws IOException {
        Path marker = directory.resolve(name + MARKER);
        if (!deferred.containsKey(name) && !Files.exists(marker, LinkOption.NOFOLLOW_LINKS)) {
            try {
                NioFile.create(marker);
            } catch (IOException e) {
                throw DiskErrors.translateOpenError(marker, e);
            }
        }
        deferred.putIfAbsent(name, System.nanoTime());
    }

    /** Deletes the files that have been closed meanwhile. */
    synchronized void retry() throws IOException {
        for (Map.Entry<String, Long> entry : Map.copyOf(deferred).entrySet()) {
            String name = entry.getKey();
            if (PortableFiles.tryDelete(directory.resolve(name))
                    && syncBeforeUnmarking()
                    && PortableFiles.tryDelete(directory.resolve(name + MARKER))) {
                forget(name);
            } else if (System.nanoTime() - entry.getValue() > PortableFiles.PATIENCE.toNanos() && reported.add(name)) {
                LOG.warn(
                        "{} is no longer needed, but cannot be deleted while it is open or read-only: exclude the"
                                + " directory from virus scanners, indexers and backup programs",
                        directory.resolve(name));
            }
        }
    }

    /** A power loss must not undo the deletion of a file, but keep that of its marker. */
    private boolean syncBeforeUnmarking() throws IOException {
        try {
            PortableFiles.syncDirectory(directory);
            return true;
        } catch (IOException e) {
            if (DiskErrors.translateOpenError(directory.resolve(MARKER), e) instanceof DiskFullException) {
                return false;
            }
            throw e;
        }
    }

    /** Completes a deferred deletion, so that a new file can have the name. Waits while the old one is open. */
    void freeName(String name) throws IOException {
        if (!isDeferred(name)) {
            return;
        }
        PortableFiles.delete(directory.resolve(name));
        PortableFiles.syncDirectory(directory);
        PortableFiles.delete(directory.resolve(name + MARKER));
        PortableFiles.syncDirectory(directory); // a marker that came back would delete the new file
        forget(name);
    }

    /** Tries once more, and leaves the remaining markers to the next holder of the lock. */
    synchronized void close() {
        try {
            retry();
        } catch (IOException e) {
            LOG.debug("the next start deletes the remaining files in {}", directory, e);
        } finally {
            deferred.clear();
        }
    }

    private synchronized boolean isDeferred(String name) {
        return deferred.containsKey(name);
    }

    private synchronized void forget(String name) {
        deferred.remove(name);
        reported.remove(name);
        inUse.endChange(name);
    }
}
