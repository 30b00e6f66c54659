/** {@code Lifecycle}: how a node, a client or one of their parts goes from running to closed. */
@NullMarked
package io.raftqueue.internal.lifecycle;

import org.jspecify.annotations.NullMarked;
