/**
 * Reads and writes JSON: the parser and writer, and the representations of messages, comments, settings, members and
 * errors. Knows nothing about connections or routes.
 */
@NullMarked
package io.raftqueue.internal.http.json;

import org.jspecify.annotations.NullMarked;
