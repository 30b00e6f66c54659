/** The few file system operations that the log needs, so that tests can replace them by a simulated disk. */
@NullMarked
package io.raftqueue.internal.engine.log.disk;

import org.jspecify.annotations.NullMarked;
