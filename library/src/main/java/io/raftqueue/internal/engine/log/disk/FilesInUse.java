package io.raftqueue.internal.engine.log.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.platform.PortableFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The files of a directory that this process has opened or written, and not deleted. If another program deletes or
 * replaces one, writes and fsync still succeed on its open handle, and everything in it is lost at the next start.
 * Thread-safe.
 */
final class FilesInUse {
    /** Bounds the cost of one check, because a large backlog has thousands of files. */
    private static final int FILES_PER_CHECK = 64;

    /** Compared by identity, so that a check can tell that this process has replaced the file meanwhile. */
    private static final class Entry {
        /**
         * The inode while the file is open for writing, if the file system has such a key. Otherwise it is harmless that a
         * file is replaced by its copy, and FUSE, FAT and overlay file systems do change the number.
         */
        volatile @Nullable Object key;

        /** Since when the file could not be looked up, by {@link System#nanoTime}; null if it can. */
        volatile @Nullable Long failingSince;
    }

    private interface Check {
        boolean run() throws IOException;
    }

    private final Path directory;
    private final Entry lockFile = new Entry();
    private final ConcurrentNavigableMap<String, Entry> files = new ConcurrentSkipListMap<>();
    private volatile String lastChecked = "";

    /** The files that this process is deleting or replacing. A reader may still open one, which must not add it again. */
    @GuardedBy("this")
    private final Set<String> changing = new HashSet<>();

    FilesInUse(Path directory) {
        this.directory = directory;
    }

    /** Call it after the file was opened, created or renamed to this name. */
    synchronized void add(String name) {
        // An old file may be deleted while a reader opens it.
        if (!changing.contains(name) && !files.containsKey(name) && !Files.notExists(directory.resolve(name))) {
            files.put(name, new Entry());
        }
    }

    /** Call it after the file was opened for writing, and {@link #endWriting} before it is closed. */
    void beginWriting(String name) {
        Entry entry = files.get(name);
        try {
            if (entry != null) {
                entry.key = keyOf(name);
            }
        } catch (IOException e) {
            // The checks look the file up again, and report an error that lasts.
        }
    }

    void endWriting(String name) {
        Entry entry = files.get(name);
        if (entry != null) {
            entry.key = null;
        }
    }

    /** Call it before the file is deleted, renamed or replaced, and {@link #endChange} afterwards. */
    synchronized void beginChange(String name) {
        changing.add(name);
        files.remove(name);
    }

    synchronized void endChange(String name) {
        changing.remove(name);
    }

    /** Checks the next few of the selected files, and throws if one of them is gone. */
    void check(Predicate<String> selected) throws IOException {
        for (int left = Math.min(files.size(), FILES_PER_CHECK); left > 0; left--) {
            Map.Entry<String, Entry> next = files.higherEntry(lastChecked);
            next = next == null ? files.firstEntry() : next;
            if (next == null) {
                return;
            }
            String name = next.getKey();
            lastChecked = name;
            if (selected.test(name) && !exists(name, next.getValue()) && files.get(name) == next.getValue()) {
                throw new IOException("another program has deleted or replaced the file " + name
                        + ", which this node needs. Exclude the directory from cleanup jobs; if the file cannot be put"
                        + " back, replace this member or restore a backup");
            }
        }
    }

    /** Renews the lock, and throws if it is lost. */
    void checkLock(DirectoryLock lock) throws IOException {
        if (!passes(lockFile, lock::renew)) {
            throw new IOException("another program has deleted or replaced the file LOCK, or has taken its lock."
                    + " Make sure that only one process uses the directory, then restart");
        }
    }

    private boolean exists(String name, Entry entry) throws IOException {
        return passes(entry, () -> {
            Object written = entry.key;
            Object key = keyOf(name);
            return written == null || written.equals(key) || !written.equals(entry.key); // or it was closed meanwhile
        });
    }

    /** An I/O error counts only if it lasts. */
    private boolean passes(Entry entry, Check check) throws IOException {
        try {
            boolean passed = check.run();
            entry.failingSince = null;
            return passed;
        } catch (NoSuchFileException e) {
            return false;
        } catch (IOException e) {
            if (!keepsFailing(entry)) {
                return true;
            }
            if (!PortableFiles.mayBeHeld(directory, e)) {
                throw e;
            }
            return !(e instanceof AccessDeniedException); // Windows denies access to a deleted file that is still open
        }
    }

    private static boolean keepsFailing(Entry entry) {
        long now = System.nanoTime();
        long since = Objects.requireNonNullElse(entry.failingSince, now);
        entry.failingSince = since;
        return now - since > PortableFiles.PATIENCE.toNanos();
    }

    private @Nullable Object keyOf(String name) throws IOException {
        return Files.readAttributes(directory.resolve(name), BasicFileAttributes.class)
                .fileKey();
    }
}
