/**
 * How much of the heap is in use: by the state of the nodes of this JVM, and by what is under way on them. It only counts.
 * Who is about to use much asks {@code HeapShare} first, and refuses the request if there is no room.
 * {@code MemoryLimits} is the table of all limits.
 */
@NullMarked
package io.raftqueue.internal.heap;

import org.jspecify.annotations.NullMarked;
