/**
 * What a node offers to the servers in front of it beyond the public API: {@code InternalNode} for its
 * components and queues, with {@code WrappedNode} for the wrappers of applications,
 * {@code QueueChanges} for those who observe them, {@code ResultCodecs} for those who encode results, and
 * {@code RefusedRequest} for the errors of numbered requests.
 */
@NullMarked
package io.raftqueue.internal.model.spi;

import org.jspecify.annotations.NullMarked;
