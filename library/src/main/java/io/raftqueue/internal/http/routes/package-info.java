/**
 * The handlers of the REST API, which {@code RestApi} installs in a server. They translate requests into calls of the
 * node, and are described by the resource {@code io/raftqueue/http/openapi.json}.
 */
@NullMarked
package io.raftqueue.internal.http.routes;

import org.jspecify.annotations.NullMarked;
