/** {@code Calls}: awaits the backend's futures, or moves their completion off its threads. Shared by the node packages. */
@NullMarked
package io.raftqueue.internal.node.async;

import org.jspecify.annotations.NullMarked;
