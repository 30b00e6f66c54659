package io.raftqueue.internal.engine.log.disk;

import com.google.errorprone.annotations.FormatMethod;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * An in-memory directory that distinguishes written from fsynced data. {@link #crash} returns the directory after a
 * power cut: the fsynced bytes and directory entries, plus the unsynced sectors that the caller lets survive. A crash
 * or an error can be injected at any operation. Not thread-safe.
 */
public final class SimulatedDisk implements DiskDirectory {
    public static final int SECTOR = 512;

    /** The fault to inject at the chosen operation. */
    public enum Fault {
        /** The machine stops before the operation: it and all later ones throw {@link PowerCut}. */
        POWER_CUT,
        IO_ERROR,
        NO_SPACE,
        /** The JVM has no memory for the operation. */
        NO_MEMORY,
        /** A write stores half of its bytes and returns that count; other operations are unaffected. */
        SHORT_WRITE
    }

    /** Thrown once the machine has lost power. Not an IOException, because no code may handle it. */
    public static final class PowerCut extends Error {
        private static final long serialVersionUID = 1L;

        PowerCut(long operation) {
            super("power cut at operation " + operation);
        }
    }

    /**
     * A file that outlasts both the process and a power cut.
     *
     * @param markers the {@link Markers} in its fsynced bytes, damaged or not; not to be modified
     * @param damaged whether it has flipped bits
     */
    public record DurableFile(String name, BitSet markers, boolean damaged) {}

    /**
     * A fault that comes some operations after a certain one.
     *
     * @param verb how the operation begins, such as {@code rename}; empty for any
     * @param file how the name of its file begins
     */
    public record Trigger(String verb, String file, int delay, Fault fault) {
        boolean matches(String operation, Object... arguments) {
            return operation.startsWith(verb)
                    && Arrays.stream(arguments).anyMatch(each -> each instanceof String name && name.startsWith(file));
        }
    }

    private record NameChange(String removed, String added, SimulatedContent content) {
        void applyTo(Map<String, SimulatedContent> directory) {
            if (removed != null) {
                directory.remove(removed);
            }
            if (added != null) {
                directory.put(added, content);
            }
        }
    }

    private final Map<String, SimulatedContent> durableNames = new TreeMap<>();
    private final Map<String, SimulatedContent> names = new TreeMap<>();
    private final List<NameChange> unsynced = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final ReadFaults readFaults = new ReadFaults(this);
    private final boolean tracing;
    private String rejectedPrefix;
    private long capacity = Long.MAX_VALUE / 4;
    private long foreignBytes;
    private boolean allocatesInFsync;
    private Trigger trigger;
    private Consumer<Fault> faultListener = fired -> {};
    private long operations;
    private long faultAt = -1;
    private Fault fault = Fault.POWER_CUT;
    private boolean off;
    private String lockedBy;
    private long used;
    private int open;
    private LongSupplier forceNanos = () -> 0;
    private long fsyncNanos;

    public SimulatedDisk() {
        this(false);
    }

    public SimulatedDisk(boolean tracing) {
        this.tracing = tracing;
    }

    /** Injects the fault at the n-th mutating operation from now (1 = the next); 0 cancels it. */
    public SimulatedDisk faultIn(long n, Fault newFault) {
        faultAt = n == 0 ? -1 : operations + n;
        fault = newFault;
        return this;
    }

    /** Waits for the trigger, also across restarts, and then calls {@link #faultIn}. Null cancels that. */
    public void faultAfter(Trigger next) {
        trigger = next;
    }

    /** Reports each fault of {@link #faultIn} when it happens. */
    public void onFault(Consumer<Fault> listener) {
        faultListener = listener;
    }

    /** Lets another program take all the space except this much. */
    public void fillAllBut(long freeBytes) {
        foreignBytes = Math.max(foreignBytes, capacity - used - freeBytes);
    }

    public void deleteForeignFiles() {
        foreignBytes = 0;
    }

    public boolean hasForeignFiles() {
        return foreignBytes > 0;
    }

    /** Lets writes succeed on a full disk, and the next fsync fail and lose them, as on a network file system. */
    public void allocateInFsync() {
        allocatesInFsync = true;
    }

    public ReadFaults readFaults() {
        return readFaults;
    }

    public SimulatedDisk capacity(long bytes) {
        capacity = bytes;
        return this;
    }

    /** Makes creating files with this name prefix fail as on a full disk. */
    public void rejectFilesWithPrefix(String prefix) {
        rejectedPrefix = prefix;
    }

    /** Sets the simulated latency of each fsync, which {@link #drainFsyncNanos} reports. */
    public SimulatedDisk fsyncLatency(LongSupplier nanos) {
        forceNanos = nanos;
        return this;
    }

    /** Returns the simulated time spent in fsync since the last call. */
    public long drainFsyncNanos() {
        long nanos = fsyncNanos;
        fsyncNanos = 0;
        return nanos;
    }

    /** Returns the total size of all files. */
    public long used() {
        return used;
    }

    /** Returns the number of open file handles. */
    public int open() {
        return open;
    }

    /** Whether the machine has stopped. */
    public boolean isOff() {
        return off;
    }

    /** Returns the number of mutating operations so far: create, write, force, rename, delete, sync. */
    public long operations() {
        return operations;
    }

    public List<String> trace() {
        return trace;
    }

    /**
     * Returns the directory after a power cut. {@code survives} decides for each unsynced sector and directory entry,
     * in order.
     */
    public SimulatedDisk crash(IntPredicate survives) {
        SimulatedDisk after = emptyCopy();
        SimulatedContent.Decisions decisions = new SimulatedContent.Decisions();
        Map<String, SimulatedContent> kept = new TreeMap<>(durableNames);
        for (NameChange change : unsynced) {
            if (survives.test(decisions.next++)) {
                change.applyTo(kept);
            }
        }
        kept.forEach((name, content) -> after.add(name, content.afterPowerCut(survives, decisions)));
        return after;
    }

    /** Returns the directory after the process is killed: nothing is lost, and the lock is free. */
    public SimulatedDisk killed() {
        SimulatedDisk after = emptyCopy();
        names.forEach((name, content) -> after.add(name, content.afterWriteBack()));
        return after;
    }

    private SimulatedDisk emptyCopy() {
        SimulatedDisk after = new SimulatedDisk(tracing);
        after.capacity = capacity;
        after.foreignBytes = foreignBytes;
        after.allocatesInFsync = allocatesInFsync;
        after.forceNanos = forceNanos;
        after.trigger = trigger;
        after.faultListener = faultListener;
        return after;
    }

    /** Simulates a process restart: unsynced data stays in the page cache and may still be lost. */
    public SimulatedDisk restarted() {
        off = false;
        lockedBy = null;
        open = 0;
        return faultIn(0, fault);
    }

    /** Durably stores a file, for injecting corruption. */
    public void put(String name, byte[] bytes) {
        remove(name);
        add(name, SimulatedContent.of(bytes.clone(), bytes.length));
    }

    private void add(String name, SimulatedContent content) {
        names.put(name, content);
        durableNames.put(name, content);
        used += content.size;
    }

    /** Flips bits of a file that may be open. They stay flipped until they are overwritten. */
    public void flip(String name, int at, int mask) {
        SimulatedContent content = names.get(name);
        content.flip(at, mask);
    }

    /** Restores all flipped bits, as the repair of a cable would. */
    public void undoFlips() {
        names.values().forEach(SimulatedContent::undoFlips);
    }

    /** Returns the names of the files, in order. Unlike {@link #list()}, it neither counts as an operation nor fails. */
    public Set<String> names() {
        return Collections.unmodifiableSet(names.keySet());
    }

    /** Returns the files that are in the directory now, and would be after any power cut. Temporary files do not count. */
    public List<DurableFile> durableFiles() {
        List<DurableFile> files = new ArrayList<>(names.size());
        names.forEach((name, content) -> {
            if (!name.endsWith(".tmp") && (durableNames.get(name) == content || hadDurableName(content))) {
                files.add(new DurableFile(name, content.durableMarkers(), content.isDamaged()));
            }
        });
        return files;
    }

    private boolean hadDurableName(SimulatedContent content) {
        return durableNames.entrySet().stream()
                .anyMatch(file -> file.getValue() == content && !file.getKey().endsWith(".tmp"));
    }

    /** Returns the number of each of the file's durable {@link Markers} by its position, in order. */
    public Map<Integer, Integer> markerPositions(String name) {
        return Collections.unmodifiableMap(names.get(name).durableMarkerPositions());
    }

    /** Returns the files whose names begin and end like this, in order. */
    public List<String> list(String prefix, String suffix) {
        return list().stream()
                .filter(name -> name.startsWith(prefix) && name.endsWith(suffix))
                .toList();
    }

    public byte[] bytes(String name) {
        return names.get(name).bytes();
    }

    public void remove(String name) {
        unlink(names.remove(name));
        durableNames.remove(name);
    }

    /** Takes a file out of the directory, and returns the action that puts it back. Its open handles keep working. */
    Runnable moveAway(String name) {
        SimulatedContent content = names.get(name);
        remove(name);
        return () -> {
            if (content != null && !names.containsKey(name)) {
                content.linked = true;
                add(name, content);
            }
        };
    }

    private void unlink(SimulatedContent removed) {
        if (removed != null) {
            removed.linked = false;
            used -= removed.size;
        }
    }

    @FormatMethod
    private boolean fails(String operation, Object... arguments) throws IOException {
        if (off) {
            throw new PowerCut(operations);
        }
        operations++;
        if (tracing) {
            trace.add(String.format(operation, arguments));
        }
        if (trigger != null && trigger.matches(operation, arguments)) {
            faultIn(trigger.delay(), trigger.fault());
            trigger = null;
        }
        if (operations != faultAt) {
            return false;
        }
        faultListener.accept(fault);
        switch (fault) {
            case POWER_CUT -> {
                off = true;
                throw new PowerCut(operations);
            }
            case IO_ERROR -> throw new IOException("Input/output error");
            case NO_SPACE -> throw new DiskFullException("No space left on device");
            case NO_MEMORY -> throw new OutOfMemoryError("Cannot reserve 262144 bytes of direct buffer memory");
            default -> {
                return true;
            }
        }
    }

    @Override
    public String path() {
        return "/simulated";
    }

    @Override
    public DiskFile create(String name) throws IOException {
        fails("create %s", name);
        if (rejectedPrefix != null && name.startsWith(rejectedPrefix)) {
            throw new DiskFullException("No space left on device");
        }
        if (names.containsKey(name)) {
            throw new FileAlreadyExistsException(name);
        }
        SimulatedContent content = new SimulatedContent();
        names.put(name, content);
        unsynced.add(new NameChange(null, name, content));
        return new SimulatedFile(name, content);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        readFaults.before(ReadFaults.Operation.OPEN, name);
        SimulatedContent content = names.get(name);
        if (content == null) {
            throw new FileNotFoundException(name);
        }
        return new SimulatedFile(name, content);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        fails("rename %s %s", from, to);
        SimulatedContent content = names.remove(from);
        if (content == null) {
            throw new FileNotFoundException(from);
        }
        unlink(names.put(to, content));
        unsynced.add(new NameChange(from, to, content));
    }

    @Override
    public void delete(String name) throws IOException {
        if (!names.containsKey(name)) {
            return;
        }
        fails("delete %s", name);
        unlink(names.remove(name));
        unsynced.add(new NameChange(name, null, null));
    }

    @Override
    public List<String> list() {
        try {
            readFaults.before(ReadFaults.Operation.LIST, ReadFaults.DIRECTORY);
        } catch (IOException injected) {
            SimulatedDisk.<RuntimeException>throwUndeclared(injected);
        }
        return List.copyOf(names.keySet());
    }

    /** The log calls {@link #list} through the interface, which declares the exception. Tests call it without faults. */
    @SuppressWarnings("unchecked")
    private static <E extends Exception> void throwUndeclared(Exception failure) throws E {
        throw (E) failure;
    }

    @Override
    public void sync() throws IOException {
        fails("sync directory");
        unsynced.forEach(change -> change.applyTo(durableNames));
        unsynced.clear();
    }

    @Override
    public String lock(String owner) {
        if (lockedBy != null) {
            return lockedBy;
        }
        lockedBy = owner;
        return null;
    }

    @Override
    public String lockedBy() {
        return lockedBy;
    }

    @Override
    public long usableBytes() {
        return Math.max(0, capacity - foreignBytes - used);
    }

    @Override
    public long totalBytes() {
        return capacity;
    }

    @Override
    public void close() {
        lockedBy = null;
    }

    private final class SimulatedFile implements DiskFile {
        private final String name;
        private final SimulatedContent content;
        private boolean closed;

        SimulatedFile(String name, SimulatedContent content) {
            this.name = name;
            this.content = content;
            open++;
        }

        private void checkOpen() throws IOException {
            if (closed) {
                throw new ClosedChannelException();
            }
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public long size() throws IOException {
            readFaults.before(ReadFaults.Operation.SIZE, name);
            return content.size;
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            checkOpen();
            int length = source.remaining();
            if (fails("write %d at %d of %s", length, position, name)) {
                length = (length + 1) / 2;
            }
            int end = (int) position + length;
            if (end > content.size && end - content.size > usableBytes() && !allocatesInFsync) {
                throw new DiskFullException("No space left on device");
            }
            if (end > content.size && content.linked) {
                used += end - content.size;
            }
            content.write(source, (int) position, length);
            return length;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            checkOpen();
            if (off) {
                throw new PowerCut(operations);
            }
            readFaults.before(ReadFaults.Operation.READ, name);
            if (position >= content.size) {
                return -1;
            }
            int length = (int) Math.min(target.remaining(), content.size - position);
            content.read(target, (int) position, length);
            readFaults.afterRead(target, length);
            return length;
        }

        @Override
        public void force() throws IOException {
            checkOpen();
            try {
                fails("force %s", name);
                if (allocatesInFsync && content.hasGrown() && used > capacity - foreignBytes) {
                    throw new DiskFullException("No space left on device");
                }
            } catch (IOException e) {
                content.dropUnsynced();
                throw e;
            }
            fsyncNanos += forceNanos.getAsLong();
            content.force();
        }

        @Override
        public void close() {
            if (!closed) {
                closed = true;
                open--;
            }
        }
    }
}
