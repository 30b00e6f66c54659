package io.raftqueue.internal.engine.log.disk;

import static io.raftqueue.internal.engine.log.disk.ForwardingFileSystem.unwrap;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.AccessMode;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Disturbs the operations of a {@link FaultyFileSystem} that only read. It changes no stored byte. */
public final class PathFaults extends ForwardingProvider {
    /** The size of a file is a {@link #STAT}. */
    public enum Kind {
        OPEN,
        READ,
        STAT,
        LIST,
        LOCK
    }

    public enum Fault {
        FAIL_ONCE,
        /** All operations of the same kind on the same file fail, until {@link PathFaults#end}. */
        FAIL_FOR_A_WHILE,
        /** One read returns a wrong byte. */
        WRONG_BYTES,
        /** The file is not found, until {@link PathFaults#end}. Open handles still work. */
        HIDE
    }

    public record Operation(Kind kind, String file) {}

    private final List<Operation> operations = new ArrayList<>();
    private final Map<Kind, Runnable> actions = new EnumMap<>(Kind.class);
    private Predicate<Operation> selected = operation -> false;
    private int remaining;
    private Fault fault;
    private Operation struck;

    PathFaults(FaultyFileSystem system) {
        super(system);
    }

    /** Begins the fault at the n-th of the selected operations from now (1 = the next). */
    public synchronized void inject(Fault fault, int n, Predicate<Operation> selected) {
        this.fault = fault;
        this.remaining = n;
        this.selected = selected;
        struck = null;
        operations.clear();
    }

    /** Runs the action before each operation of this kind. */
    synchronized void before(Kind kind, Runnable action) {
        actions.put(kind, action);
    }

    /** Ends the fault, and returns whether it had begun. */
    public synchronized boolean end() {
        fault = null;
        remaining = 0;
        return struck != null;
    }

    /** Returns the operations since the last {@link #inject}. */
    public synchronized List<Operation> operations() {
        return List.copyOf(operations);
    }

    /** Throws if the operation fails, and returns whether it is the first that the fault affects. */
    private synchronized boolean begin(Kind kind, Path path) throws IOException {
        var operation = new Operation(kind, String.valueOf(path.getFileName()));
        operations.add(operation);
        actions.getOrDefault(kind, () -> {}).run();
        boolean first = selected.test(operation) && --remaining == 0;
        if (first) {
            struck = operation;
        }
        if ((fault == Fault.FAIL_ONCE && first) || (fault == Fault.FAIL_FOR_A_WHILE && operation.equals(struck))) {
            throw new FileSystemException(path.toString(), null, "Input/output error");
        }
        if (kind != Kind.READ && kind != Kind.LOCK) {
            requireVisible(path);
        }
        return first;
    }

    private synchronized boolean hides(Path name) {
        return fault == Fault.HIDE && struck != null && struck.file().equals(String.valueOf(name));
    }

    private void requireVisible(Path path) throws NoSuchFileException {
        if (hides(path.getFileName())) {
            throw new NoSuchFileException(path.toString());
        }
    }

    private synchronized int readAt(Path path, FileChannel real, ByteBuffer target, long position) throws IOException {
        boolean wrong = begin(Kind.READ, path) && fault == Fault.WRONG_BYTES;
        int start = target.position();
        int count = real.read(target, position);
        if (wrong && count > 0) {
            int end = start + count;
            while (end > start && target.get(end - 1) == 0) { // preallocated space
                end--;
            }
            int middle = (start + end) / 2;
            target.put(middle, (byte) ~target.get(middle));
        }
        return count;
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        begin(Kind.OPEN, path);
        return new ForwardingChannel(FileChannel.open(unwrap(path), options, attributes)) {
            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                try {
                    return readAt(path, real, target, position);
                } catch (ClosedByInterruptException e) {
                    close();
                    throw e;
                }
            }

            @Override
            public int read(ByteBuffer target) throws IOException {
                int count = read(target, position());
                position(position() + Math.max(0, count));
                return count;
            }

            @Override
            public long size() throws IOException {
                PathFaults.this.begin(Kind.STAT, path);
                return real.size();
            }

            @Override
            public FileLock tryLock(long position, long size, boolean shared) throws IOException {
                PathFaults.this.begin(Kind.LOCK, path);
                return real.tryLock(position, size, shared);
            }

            // No power is lost here, and a sweep would spend its time waiting.
            @Override
            public void force(boolean metadata) {}
        };
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        begin(Kind.LIST, directory);
        return super.newDirectoryStream(directory, entry -> !hides(entry.getFileName()) && filter.accept(entry));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        begin(Kind.STAT, path);
        unwrap(path).getFileSystem().provider().checkAccess(unwrap(path), modes);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        begin(Kind.STAT, path);
        return Files.readAttributes(unwrap(path), type, options);
    }

    @Override
    public void delete(Path path) throws IOException {
        requireVisible(path);
        super.delete(path);
    }

    @Override
    public String getScheme() {
        return "faulty";
    }
}
