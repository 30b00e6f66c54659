package io.raftqueue.internal.base.tls;

import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads a value from files, and again when they change. Changes are detected by content, because Kubernetes swaps
 * symbolic links and timestamps are coarse. Not thread-safe.
 */
final class ReloadableFiles<T> {
    private final Supplier<Map<Path, byte[]>> reader;
    private final Function<Map<Path, byte[]>, T> parser;
    private @Nullable Map<Path, byte[]> loaded;
    private @Nullable Map<Path, byte[]> lastSeen;

    /** Both functions throw IllegalStateException with the cause and the remedy, and so do the methods. */
    ReloadableFiles(Supplier<Map<Path, byte[]>> reader, Function<Map<Path, byte[]>, T> parser) {
        this.reader = reader;
        this.parser = parser;
    }

    T load() {
        return parse(reader.get());
    }

    /** Returns the new value, or null if the files are unchanged. */
    @Nullable
    T reloadIfChanged() {
        Map<Path, byte[]> found = reader.get();
        return PemFiles.same(loaded, found) ? null : parse(found);
    }

    /**
     * Like {@link #reloadIfChanged}, but files count only once they are unchanged between two calls, because they may
     * still be being written.
     */
    @Nullable
    T reloadIfSettled() {
        Map<Path, byte[]> found = reader.get();
        boolean settled = PemFiles.same(lastSeen, found);
        lastSeen = found;
        return !settled || PemFiles.same(loaded, found) ? null : parse(found);
    }

    private T parse(Map<Path, byte[]> contents) {
        T value = parser.apply(contents);
        loaded = contents;
        lastSeen = contents;
        return value;
    }
}
