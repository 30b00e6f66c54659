package io.raftqueue.system.load;

import com.sun.management.ThreadMXBean;
import io.raftqueue.system.harness.JmxAgent;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.stream.Stream;

/**
 * Counts the work of a server's Raft thread by the bytes that it has allocated. The state keeps messages in packed rows, so
 * each look at a message allocates. Unlike a time, the count does not grow with pauses or with other load on the machine.
 *
 * @param agent the JMX agent with which the server must start
 */
record RaftThreadWork(JmxAgent agent) {

    long allocatedBytes() throws IOException {
        try (var connector = agent.connect()) {
            ThreadMXBean threads =
                    ManagementFactory.getPlatformMXBean(connector.getMBeanServerConnection(), ThreadMXBean.class);
            ThreadInfo raft = Stream.of(threads.dumpAllThreads(false, false, 0))
                    .filter(thread -> thread.getThreadName().startsWith("raftqueue-raft-"))
                    .findFirst()
                    .orElseThrow();
            return threads.getThreadAllocatedBytes(raft.getThreadId());
        }
    }
}
