package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import java.util.Comparator;

/** Compares entries by content, which a record with an array component does not do. */
final class EntryComparators {
    static final Comparator<Entry> BY_CONTENT =
            (a, b) -> LogFixture.same(a, b) ? 0 : a.index() == b.index() ? 1 : Long.compare(a.index(), b.index());

    private EntryComparators() {}
}
