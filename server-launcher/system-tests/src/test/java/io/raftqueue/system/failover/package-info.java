/** Nodes that are killed, stopped, frozen or partitioned. */
package io.raftqueue.system.failover;
