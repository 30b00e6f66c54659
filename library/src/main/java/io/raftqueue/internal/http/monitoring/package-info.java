/**
 * Monitoring: the Prometheus metrics, and the web UI's overview with its health issues and recent history. Reads the
 * status and samples of the messages of a node, and never changes them.
 */
@NullMarked
package io.raftqueue.internal.http.monitoring;

import org.jspecify.annotations.NullMarked;
