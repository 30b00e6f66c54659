/**
 * Throughput benchmarks of the shipped jar, each reported as a ratio to a baseline from the same run. They run only
 * when selected by name.
 */
package io.raftqueue.benchmark.server;
