/** Monitoring: the Prometheus metrics, and the web UI's overview with its recent history. */
@NullMarked
package io.raftqueue.internal.http.monitoring;

import org.jspecify.annotations.NullMarked;
