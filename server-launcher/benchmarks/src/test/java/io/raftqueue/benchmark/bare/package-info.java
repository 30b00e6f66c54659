/**
 * The bare writer, which shows what the machine allows a durable queue. Each member writes whatever waits into a preallocated file
 * and fsyncs it, and a job runs once a majority has it. There are no keys, leases, acks, checksums or elections. Its threads run
 * until the JVM ends, which any failure causes.
 */
@NullMarked
package io.raftqueue.benchmark.bare;

import org.jspecify.annotations.NullMarked;
