/**
 * The Spring Boot starter: {@link io.raftqueue.spring.QueueTemplate} sends, {@link io.raftqueue.spring.QueueListener}
 * receives, and {@link io.raftqueue.spring.RaftQueueProperties} chooses between a client and an embedded node.
 *
 * @since 0.3.0
 */
@NullMarked
package io.raftqueue.spring;

import org.jspecify.annotations.NullMarked;
