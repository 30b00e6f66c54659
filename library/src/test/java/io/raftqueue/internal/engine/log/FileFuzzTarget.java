package io.raftqueue.internal.engine.log;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Fuzzes one file of the data directory. The first input byte selects whether the rest gets valid checksums
 * ({@link ChecksumFixups}) before it is read.
 */
final class FileFuzzTarget implements FuzzTarget {
    /** Reads a file. Returns false if it was rejected. */
    interface Reader {
        boolean takes(byte[] file) throws IOException;
    }

    private final List<byte[]> seeds = new ArrayList<>();
    private final Consumer<byte[]> fixer;
    private final Reader reader;

    FileFuzzTarget(List<byte[]> files, Consumer<byte[]> fixer, Reader reader) {
        for (byte[] file : files) {
            byte[] seed = new byte[1 + file.length];
            System.arraycopy(file, 0, seed, 1, file.length);
            seeds.add(seed);
        }
        this.fixer = fixer;
        this.reader = reader;
    }

    @Override
    public List<byte[]> seeds() {
        return seeds;
    }

    @Override
    public boolean accepts(byte[] input) {
        if (input.length == 0) {
            return false;
        }
        byte[] file = Arrays.copyOfRange(input, 1, input.length);
        if ((input[0] & 1) != 0) {
            fixer.accept(file);
        }
        try {
            return reader.takes(file);
        } catch (CorruptLogException | WrongDirectoryException e) {
            if (!e.getMessage().contains("/simulated")) {
                throw new AssertionError("the message does not name the path", e);
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long maxAllocatedBytes(int length) {
        return (32L << 20) + 1024L * length; // segment and scan buffers
    }

    static List<byte[]> files(SimulatedDisk disk, String suffix) {
        return disk.list().stream()
                .filter(name -> name.endsWith(suffix))
                .map(disk::bytes)
                .toList();
    }

    static void check(boolean condition, String description) {
        if (!condition) {
            throw new AssertionError("the file was accepted, but this check failed: " + description);
        }
    }
}
