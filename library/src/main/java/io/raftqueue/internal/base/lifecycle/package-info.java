/**
 * {@code Lifecycle}: how a node, a client or one of their parts goes from running to closed. {@code DaemonThreads}: their
 * background threads. {@code ApplicationLoader}: the class loader of those threads and of the default codec.
 */
@NullMarked
package io.raftqueue.internal.base.lifecycle;

import org.jspecify.annotations.NullMarked;
