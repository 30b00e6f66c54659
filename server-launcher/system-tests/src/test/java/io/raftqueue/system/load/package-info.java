/** More clients, bytes or failures than a node has room for. */
package io.raftqueue.system.load;
