/**
 * The commands {@code send}, {@code receive}, {@code peek} and {@code import}, and {@code QueueClient}, through which
 * all commands move messages: on the library's client, or on the plain routes for nodes of 0.1.0.
 */
@NullMarked
package io.raftqueue.server.client.messages;

import org.jspecify.annotations.NullMarked;
