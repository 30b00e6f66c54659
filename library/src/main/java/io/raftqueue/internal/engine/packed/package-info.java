/**
 * The storage of everything in the replicated state that grows with a backlog. {@link
 * io.raftqueue.internal.engine.packed.PackedTable} is a sorted table of numbers that takes a few bytes per row, and {@link
 * io.raftqueue.internal.engine.packed.Image} freezes tables in constant time, so that another thread can encode them while they
 * change. It knows nothing about queues, and uses no clock, I/O or threads.
 *
 * <p>Invariant: no result but the heap size depends on how the rows are divided into pages. {@code PackedTableTest}
 * compares tables and their frozen copies with sorted maps.
 */
@NullMarked
package io.raftqueue.internal.engine.packed;

import org.jspecify.annotations.NullMarked;
