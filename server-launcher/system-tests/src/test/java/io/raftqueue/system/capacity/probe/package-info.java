/**
 * A Java agent that measures an unchanged server from inside its process. It may use only the JDK and the server's jar.
 */
package io.raftqueue.system.capacity.probe;
