/**
 * The HTTP server on Undertow: connections, TLS, routing, backpressure, timeouts and graceful shutdown. It knows no
 * paths: each {@code Protocol} registers its own, and each {@code Route} declares its permission and error format.
 *
 * <p>Handlers run on I/O threads and must not block.
 */
@NullMarked
package io.raftqueue.internal.http.server;

import org.jspecify.annotations.NullMarked;
