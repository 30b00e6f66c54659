/**
 * The command {@code work}, which runs a child process for each message.
 */
@NullMarked
package io.raftqueue.server.client.work;

import org.jspecify.annotations.NullMarked;
