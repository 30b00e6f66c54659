/** The server: flags, node startup and shutdown, and exit codes. */
@NullMarked
package io.raftqueue.server;

import org.jspecify.annotations.NullMarked;
