/** The clock and the schedulers of nodes and clients, which tests replace to control time. */
@NullMarked
package io.raftqueue.internal.base.time;

import org.jspecify.annotations.NullMarked;
