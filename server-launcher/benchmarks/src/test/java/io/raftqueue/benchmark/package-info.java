/**
 * Benchmarks, tagged {@code benchmark} and excluded from normal runs. Results are ratios to a baseline from the same
 * run, because machines differ and are noisy.
 */
package io.raftqueue.benchmark;
