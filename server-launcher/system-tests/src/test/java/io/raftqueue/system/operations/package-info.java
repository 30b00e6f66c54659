/** What operators and platforms do: backups, recovery, membership changes and rollouts. */
package io.raftqueue.system.operations;
