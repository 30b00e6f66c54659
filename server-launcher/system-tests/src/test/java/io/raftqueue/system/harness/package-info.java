/** Starts, observes and kills the processes of all system tests and benchmarks. Begin with {@code ThreeNodeCluster}. */
package io.raftqueue.system.harness;
