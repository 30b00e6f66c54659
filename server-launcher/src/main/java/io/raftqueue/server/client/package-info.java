/**
 * What the commands that talk to a running cluster share. {@code ServerOptions} and the saved contexts say where the
 * cluster is and how to authenticate, and {@code ClusterClient} sends plain HTTP requests to its nodes.
 *
 * <p>Dependencies go one way: {@code work} and {@code admin} use {@code messages}, all three use this package, and all
 * use {@code terminal}.
 */
@NullMarked
package io.raftqueue.server.client;

import org.jspecify.annotations.NullMarked;
