/**
 * The health model: the problems of a node, its cluster and its queues, with their remedies. Reads the status and samples
 * of the messages of a node, and never changes them.
 */
@NullMarked
package io.raftqueue.internal.model.health;

import org.jspecify.annotations.NullMarked;
