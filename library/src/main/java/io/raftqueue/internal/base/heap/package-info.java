/**
 * Heap accounting for the state and the in-flight work of the nodes in this JVM. This package only counts: code that is
 * about to allocate a lot reserves it from its {@code HeapShare} first, and rejects the request if that fails.
 * {@code MemoryLimits} is the table of all limits, and {@code ShareFactor} divides a limit among its users.
 */
@NullMarked
package io.raftqueue.internal.base.heap;

import org.jspecify.annotations.NullMarked;
