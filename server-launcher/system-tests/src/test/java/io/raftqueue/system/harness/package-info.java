/** Starts, observes and kills the processes of all system tests and benchmarks. Begin with {@code ProcessCluster}. */
package io.raftqueue.system.harness;
