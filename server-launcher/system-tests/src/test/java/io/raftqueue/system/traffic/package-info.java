/** Clients that run during a fault, and whose history is checked afterwards. */
package io.raftqueue.system.traffic;
