/**
 * How a queue answers the HTTP interface. Users' callbacks may wait, so they get threads of their own; with {@code QuickCallbacks},
 * the HTTP interface saves each send two thread switches. {@code RefusedRequest} brings it the refusals of numbered requests.
 */
@NullMarked
package io.raftqueue.internal.callbacks;

import org.jspecify.annotations.NullMarked;
