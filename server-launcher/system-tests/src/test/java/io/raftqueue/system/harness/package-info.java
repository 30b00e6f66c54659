/**
 * Starts, observes and kills the processes of all system tests and benchmarks. Begin with {@code ProcessCluster}.
 *
 * <ul>
 *   <li>{@code NodeSpec} has a node's ports and command lines, {@code Launch} its JVM, and {@code NodeProcess} the running node.
 *   <li>{@code ClusterStats} decides whether a cluster has formed, and which node leads.
 *   <li>{@code Processes} cleans up after a test, which gets it from {@code ProcessFixture} or {@code ThreeNodeFixture}.
 *   <li>{@code ProcessGroup} runs other programs, and {@code DrivenJvm} talks to one through its stdin and stdout.
 * </ul>
 */
package io.raftqueue.system.harness;
