/** Holds only a class name that users have in their stacks. The code is in {@code internal.engine.jgroups.stack}. */
@NullMarked
package io.raftqueue.internal.jgroups.stack;

import org.jspecify.annotations.NullMarked;
