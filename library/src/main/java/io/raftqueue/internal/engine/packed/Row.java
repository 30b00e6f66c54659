package io.raftqueue.internal.engine.packed;

import org.jspecify.annotations.Nullable;

/** A cursor on a row of a {@link PackedTable}. It is valid only until the table changes. */
public final class Row {
    private final PackedTable table;
    private final Page page;
    private int at;

    Row(PackedTable table, Page page, int at) {
        this.table = table;
        this.page = page;
        this.at = at;
    }

    public long get(int column) {
        return page.get(at, column);
    }

    /** Returns the next row, or null after the last. Do not use this cursor afterwards: it may be the result. */
    public @Nullable Row next() {
        if (at + 1 < page.size) {
            at++;
            return this;
        }
        return table.higher(this);
    }
}
