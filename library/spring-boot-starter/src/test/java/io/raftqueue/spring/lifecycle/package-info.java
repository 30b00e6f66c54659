/**
 * The lifecycle test: the processes of a Spring Boot {@link io.raftqueue.spring.lifecycle.Service} embed a cluster, and
 * are deployed, scaled, stopped and killed under traffic.
 *
 * <p>A seed chooses a {@link io.raftqueue.spring.lifecycle.Layout} and the
 * {@link io.raftqueue.spring.lifecycle.Event}s. The {@link io.raftqueue.spring.lifecycle.Platform}
 * carries them out as Kubernetes would: it starts and signals processes and changes disks, but never calls the cluster. The
 * processes and the platform write one {@link io.raftqueue.spring.lifecycle.Journal}, in which the
 * {@link io.raftqueue.spring.lifecycle.Invariants} are checked. To add an event, add a constant to {@code Event}.
 */
@NullMarked
package io.raftqueue.spring.lifecycle;

import org.jspecify.annotations.NullMarked;
