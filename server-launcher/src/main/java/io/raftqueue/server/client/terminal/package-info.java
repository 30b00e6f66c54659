/**
 * The terminal side of every command: tables and JSON lines, progress, confirmation prompts, signals, shell completion,
 * and errors with their exit codes. Knows nothing about clusters.
 */
@NullMarked
package io.raftqueue.server.client.terminal;

import org.jspecify.annotations.NullMarked;
