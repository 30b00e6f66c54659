package io.raftqueue.internal.base.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A table of encoders and decoders, one row per record type. A record's tag is its one-based row number, so add new
 * rows at the end, and never move or remove one.
 *
 * @param <T> the common supertype of the records
 */
public final class RecordTable<T> {
    private record Row<T>(Class<?> type, BiConsumer<T, WireWriter> writer, Function<WireReader, ? extends T> reader) {}

    private final List<Row<T>> rows = new ArrayList<>();

    public <R extends T> RecordTable<T> add(
            Class<R> type, BiConsumer<R, WireWriter> writer, Function<WireReader, ? extends T> reader) {
        rows.add(new Row<>(type, (value, out) -> writer.accept(type.cast(value), out), reader));
        return this;
    }

    public int tag(T value) {
        for (int i = 0; i < rows.size(); i++) {
            if (rows.get(i).type.isInstance(value)) {
                return i + 1;
            }
        }
        throw new IllegalArgumentException("no encoder is registered for " + value);
    }

    public void write(int tag, T value, WireWriter out) {
        rows.get(tag - 1).writer.accept(value, out);
    }

    public T read(int tag, WireReader in) {
        if (tag < 1 || tag > rows.size()) {
            throw in.malformed("tag " + tag + " is not known to this release");
        }
        return rows.get(tag - 1).reader.apply(in);
    }
}
