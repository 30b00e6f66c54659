package io.raftqueue.internal.engine.log.disk;

import static io.raftqueue.internal.engine.log.disk.ForwardingFileSystem.unwrap;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * The rules of a {@link WindowsFileSystem}, and the means to play a virus scanner or a full disk. Its messages are German,
 * because Windows localizes them.
 */
public final class WindowsRules extends ForwardingProvider {
    private final Map<WindowsChannel, Path> open = new HashMap<>();
    private final Set<Path> pendingDeletes = new HashSet<>();
    private final AtomicInteger refusals = new AtomicInteger();
    private volatile Predicate<String> held = name -> false;
    private volatile Predicate<String> denied = name -> false;
    private volatile boolean full;
    private volatile boolean broken;

    WindowsRules(WindowsFileSystem system) {
        super(system);
    }

    /** Another program reads the files of these names, and shares them only for reading. */
    public void hold(Predicate<String> names) {
        held = names;
    }

    /** Even the attributes of the files of these names cannot be read. */
    public void deny(Predicate<String> names) {
        denied = names;
    }

    /** The number of operations that have failed because of {@link #hold}. */
    public int refusals() {
        return refusals.get();
    }

    public void setFull(boolean full) {
        this.full = full;
    }

    /** Makes writes fail although there is space. */
    public void setBroken(boolean broken) {
        this.broken = broken;
    }

    void checkWrite() throws IOException {
        if (full || broken) {
            throw new IOException(full ? "Es steht nicht genug Speicherplatz zur Verfuegung" : "Datenfehler (CRC)");
        }
    }

    /** Locks are mandatory. */
    synchronized void checkUnlocked(WindowsChannel user, long end) throws IOException {
        Path file = open.get(user);
        for (Map.Entry<WindowsChannel, Path> other : open.entrySet()) {
            if (!other.getKey().equals(user)
                    && other.getValue().equals(file)
                    && other.getKey().locksBefore(end)) {
                throw new IOException("Ein anderer Prozess hat einen Teil der Datei gesperrt");
            }
        }
    }

    synchronized void onClose(WindowsChannel channel) throws IOException {
        Path file = open.remove(channel);
        if (!open.containsValue(file) && pendingDeletes.remove(file)) {
            Files.deleteIfExists(file);
        }
    }

    private static Path key(Path path) {
        return unwrap(path).toAbsolutePath().normalize();
    }

    private Path accessible(Path path) throws IOException {
        Path file = key(path);
        if (pendingDeletes.contains(file) || denied.test(String.valueOf(file.getFileName()))) {
            throw new AccessDeniedException(file.toString());
        }
        return file;
    }

    private Path unshared(Path path) throws IOException {
        Path file = accessible(path);
        if (Files.exists(file) && held.test(String.valueOf(file.getFileName()))) {
            refusals.incrementAndGet();
            throw new FileSystemException(file.toString(), null, "Die Datei wird von einem anderen Prozess verwendet");
        }
        return file;
    }

    @Override
    public synchronized FileChannel newFileChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        requireNone(attributes);
        Path file = options.contains(StandardOpenOption.WRITE) ? unshared(path) : accessible(path);
        if (Files.isDirectory(file)) {
            throw new AccessDeniedException(file.toString());
        }
        var channel = new WindowsChannel(this, FileChannel.open(file, options));
        open.put(channel, file);
        return channel;
    }

    private static void requireNone(FileAttribute<?>... attributes) {
        if (attributes.length > 0) {
            throw new UnsupportedOperationException(attributes[0].name() + " is not supported");
        }
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        Path file = unshared(path);
        if (open.containsValue(file)) {
            pendingDeletes.add(file);
        } else {
            Files.delete(file);
        }
    }

    @Override
    public synchronized void move(Path from, Path to, CopyOption... options) throws IOException {
        Path source = unshared(from);
        Path target = unshared(to);
        if (open.containsValue(target)) {
            throw new AccessDeniedException(source.toString(), target.toString(), null);
        }
        Files.move(source, target, options);
        open.replaceAll((channel, file) -> file.equals(source) ? target : file);
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
        requireNone(attributes);
        super.createDirectory(directory);
    }

    @Override
    public synchronized void checkAccess(Path path, AccessMode... modes) throws IOException {
        Path file = accessible(path);
        file.getFileSystem().provider().checkAccess(file, modes);
    }

    @Override
    public synchronized <A extends BasicFileAttributes> A readAttributes(
            Path path, Class<A> type, LinkOption... options) throws IOException {
        return Files.readAttributes(accessible(path), type, options);
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        FileStore real = super.getFileStore(path);
        return new FileStore() {
            @Override
            public String name() {
                return "C";
            }

            @Override
            public String type() {
                return "NTFS";
            }

            @Override
            public boolean isReadOnly() {
                return false;
            }

            @Override
            public long getTotalSpace() throws IOException {
                return real.getTotalSpace();
            }

            @Override
            public long getUsableSpace() throws IOException {
                return full ? 0 : real.getUsableSpace();
            }

            @Override
            public long getUnallocatedSpace() throws IOException {
                return getUsableSpace();
            }

            @Override
            public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
                return false;
            }

            @Override
            public boolean supportsFileAttributeView(String name) {
                return name.equals("basic");
            }

            @Override
            public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
                throw new UnsupportedOperationException();
            }

            @Override
            public Object getAttribute(String name) {
                throw new UnsupportedOperationException();
            }
        };
    }

    @Override
    public String getScheme() {
        return "windows";
    }
}
