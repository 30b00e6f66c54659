package io.raftqueue.system.faults;

import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;

/**
 * A wall clock that can jump while the processes started with {@link #environment()} run. As on a real machine, the
 * monotonic clock is unaffected. This class compiles the resource {@code fake-clock.c}. Debian's libfaketime does the
 * same, but takes a lock on every clock read, which makes JVM startup ten times slower.
 */
public final class FakeClock {
    private final Path library;
    private final Path offsetFile;
    private final MappedByteBuffer offset;

    private FakeClock(Path library, Path offsetFile, MappedByteBuffer offset) {
        this.library = library;
        this.offsetFile = offsetFile;
        this.offset = offset;
    }

    /** Whether this machine runs Linux and has a C compiler called {@code cc}. */
    public static boolean isAvailable() {
        return FaultyDisk.isAvailable();
    }

    /**
     * Creates a clock that initially has the correct time.
     *
     * @param scratch an existing directory for the compiled library and the clock's file, which the caller removes
     */
    public static FakeClock in(Path scratch) throws IOException {
        Path library = PreloadLibrary.in(scratch, "fake-clock");
        Path offsetFile = Files.createTempFile(library.getParent(), "clock", "");
        try (FileChannel channel = FileChannel.open(offsetFile, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            MappedByteBuffer offset = channel.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
            offset.order(ByteOrder.nativeOrder());
            return new FakeClock(library, offsetFile, offset);
        }
    }

    /** Returns the environment variables that make a process use this clock. */
    public Map<String, String> environment() {
        return Map.of("LD_PRELOAD", library.toString(), "FAKE_CLOCK", offsetFile.toString());
    }

    /** Sets the wall clock's offset from the real time. */
    public synchronized void jump(Duration by) {
        offset.putLong(0, by.toNanos());
    }
}
