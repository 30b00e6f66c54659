package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/**
 * The transient faults of a {@link SimulatedDisk}, which change no stored byte. It counts the operations that only read, separately from
 * those that write, so that it does not change the meaning of a seed.
 */
public final class ReadFaults {
    /** In place of a file name. A lasting fault of the directory affects all its files. */
    public static final String DIRECTORY = ".";

    public enum Operation {
        OPEN,
        READ,
        SIZE,
        LIST
    }

    public enum Kind {
        FAIL_ONCE,
        /** This operation fails on this file until {@link ReadFaults#end}. */
        FAIL_FOR_A_WHILE,
        /** The same on all files. */
        FAIL_EVERYWHERE_FOR_A_WHILE,
        FLIP_A_BIT_ONCE,
        READ_ZEROS_ONCE,
        /** The file is moved away until {@link ReadFaults#end}. It does not replace a newer file of its name. */
        HIDE_FILE;

        public boolean appliesTo(Operation operation) {
            return switch (this) {
                case FAIL_ONCE, FAIL_FOR_A_WHILE -> true;
                case FLIP_A_BIT_ONCE, READ_ZEROS_ONCE -> operation == Operation.READ;
                case FAIL_EVERYWHERE_FOR_A_WHILE, HIDE_FILE -> operation != Operation.LIST;
            };
        }
    }

    private final SimulatedDisk disk;
    private BiConsumer<Operation, String> observer = (operation, file) -> {};
    private Runnable faultListener = () -> {};
    private long operations;
    private long faultAt = -1;
    private Kind kind;
    private Operation failingOperation;
    private String failingFile;
    private Runnable unhide = () -> {};

    ReadFaults(SimulatedDisk disk) {
        this.disk = disk;
    }

    /** Reports each operation with its file, until {@link #end}. */
    public void observe(BiConsumer<Operation, String> newObserver) {
        observer = newObserver;
    }

    /** Injects the fault at the n-th operation from now (1 = the next). */
    public void injectIn(long n, Kind fault) {
        faultAt = operations + n;
        kind = fault;
    }

    /** Reports each operation that a fault hits, until {@link #end}. */
    public void onFault(Runnable listener) {
        faultListener = listener;
    }

    /** Makes an operation fail on the file, until {@link #end}. */
    public void fail(Operation operation, String file) {
        failingOperation = operation;
        failingFile = file;
    }

    /** Whether the file cannot be opened or read until {@link #end}. */
    public boolean keepsFailing(String file) {
        return (failingOperation == Operation.OPEN || failingOperation == Operation.READ) && file.equals(failingFile);
    }

    /** Moves the file away, until {@link #end}. */
    public void hide(String file) {
        unhide = disk.moveAway(file);
    }

    public void end() {
        observer = (operation, file) -> {};
        faultListener = () -> {};
        faultAt = -1;
        failingOperation = null;
        unhide.run();
        unhide = () -> {};
    }

    void before(Operation operation, String file) throws IOException {
        operations++;
        observer.accept(operation, file);
        if (isDue(Kind.FAIL_FOR_A_WHILE)) {
            fail(operation, file);
        } else if (isDue(Kind.FAIL_EVERYWHERE_FOR_A_WHILE)) {
            fail(operation, DIRECTORY);
        } else if (isDue(Kind.HIDE_FILE)) {
            hide(file);
        }
        boolean lasting = operation == failingOperation && (file.equals(failingFile) || DIRECTORY.equals(failingFile));
        if (lasting || operations == faultAt) {
            faultListener.run();
        }
        if (lasting || isDue(Kind.FAIL_ONCE)) {
            throw new IOException("Input/output error");
        }
    }

    /** Falsifies the bytes before the buffer's position, if that fault is due. */
    void afterRead(ByteBuffer target, int length) {
        int start = target.position() - length;
        if (isDue(Kind.READ_ZEROS_ONCE)) {
            target.put(start, new byte[length]);
        } else if (isDue(Kind.FLIP_A_BIT_ONCE) && length > 0) {
            int used = length;
            while (used > 1 && target.get(start + used - 1) == 0) { // nobody looks at most padding
                used--;
            }
            int bit = new SplittableRandom(operations).nextInt(used * Byte.SIZE);
            int at = start + bit / Byte.SIZE;
            target.put(at, (byte) (target.get(at) ^ (1 << (bit % Byte.SIZE))));
        }
    }

    private boolean isDue(Kind fault) {
        return operations == faultAt && kind == fault;
    }
}
