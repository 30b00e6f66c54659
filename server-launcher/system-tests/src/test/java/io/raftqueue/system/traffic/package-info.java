/**
 * Clients that run during a fault, and whose history is checked afterwards. All repeat their calls on {@code ClientThreads},
 * as do the tests with clients of their own.
 */
package io.raftqueue.system.traffic;
