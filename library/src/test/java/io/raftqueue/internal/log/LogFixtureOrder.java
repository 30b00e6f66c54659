package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import java.util.Comparator;

/** Compares entries by content, which a record with an array component does not do. */
final class LogFixtureOrder {
    static final Comparator<Entry> SAME =
            (a, b) -> LogFixture.same(a, b) ? 0 : a.index() == b.index() ? 1 : Long.compare(a.index(), b.index());

    private LogFixtureOrder() {}
}
