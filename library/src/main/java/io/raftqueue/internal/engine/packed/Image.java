package io.raftqueue.internal.engine.packed;

import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * An encoding of which the small parts are written at once and the tables later, from frozen copies. One thread builds it
 * without changing any table meanwhile. After that it is immutable, and any thread may encode it, any number of times.
 */
public final class Image {
    private static final int SLICE_BYTES = 4 << 10;

    /** @param position where its output belongs in {@link #out} */
    private record Deferred(int position, Consumer<WireWriter> writer) {}

    private final WireWriter out = new WireWriter(256);
    private final List<Deferred> deferred = new ArrayList<>();
    private final PackedTable.Owner owner;

    /** @param onCopy receives the heap bytes that later changes copy, and that this image may therefore retain */
    public Image(LongConsumer onCopy) {
        owner = new PackedTable.Owner(onCopy);
    }

    /** Returns the writer for the small parts. */
    public WireWriter out() {
        return out;
    }

    /** Returns a copy that another thread may read, except for its summaries, while the table changes. */
    public PackedTable freeze(PackedTable table) {
        return table.copy(owner);
    }

    /** Appends the output of a writer that reads only frozen tables and immutable values. */
    public void defer(Consumer<WireWriter> writer) {
        deferred.add(new Deferred(out.size(), writer));
    }

    /** Appends the output of a writer that reads only immutable values and the table that it is given. */
    public void add(PackedTable table, BiConsumer<PackedTable, WireWriter> writer) {
        if (table.isEmpty()) { // as most are, with many queues
            writer.accept(table, out);
        } else {
            PackedTable frozen = freeze(table);
            defer(later -> writer.accept(frozen, later));
        }
    }

    /** Writes the whole encoding. */
    public void writeTo(WireWriter target) {
        int from = 0;
        for (Deferred part : deferred) {
            copy(from, part.position(), target);
            part.writer().accept(target);
            from = part.position();
        }
        copy(from, out.size(), target);
    }

    /** Copies in slices, so that the buffer of a streaming writer does not grow. */
    private void copy(int from, int to, WireWriter target) {
        for (int at = from; at < to; at += SLICE_BYTES) {
            target.putBytes(out.backing(), at, Math.min(SLICE_BYTES, to - at));
        }
    }
}
