/** Rates of the jar as it is shipped, each as a ratio to something else in the same run. They run only by name. */
package io.raftqueue.server.benchmark;
