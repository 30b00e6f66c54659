/**
 * Remote JMX. {@code JmxPort} listens with the node's certificate and authenticates tokens, and {@code GuardedBeans}
 * limits what a client sees of this JVM.
 */
@NullMarked
package io.raftqueue.server.jmx;

import org.jspecify.annotations.NullMarked;
