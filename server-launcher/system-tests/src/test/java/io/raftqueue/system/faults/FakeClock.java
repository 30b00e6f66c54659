package io.raftqueue.system.faults;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * A wall clock that can jump while the processes started with {@link #environment()} run. As on a real machine, the
 * monotonic clock is unaffected. This class compiles the resource {@code fake-clock.c}. Debian's libfaketime does the
 * same, but takes a lock on every clock read, which makes JVM startup ten times slower.
 */
public final class FakeClock {
    private final PreloadLibrary library;

    private FakeClock(PreloadLibrary library) {
        this.library = library;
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
        return new FakeClock(PreloadLibrary.in(scratch, "fake-clock", Long.BYTES));
    }

    /** Returns the environment variables that make a process use this clock. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD",
                library.file().toString(),
                "FAKE_CLOCK",
                library.controlFile().toString());
    }

    /** Sets the wall clock's offset from the real time. */
    public synchronized void jump(Duration by) {
        library.control().putLong(0, by.toNanos());
    }
}
