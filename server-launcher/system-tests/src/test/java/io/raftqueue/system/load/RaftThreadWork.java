package io.raftqueue.system.load;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.stream.Stream;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Counts the work of a server's Raft thread by the bytes that it has allocated. The state keeps messages in packed rows, so
 * each look at a message allocates. Unlike a time, the count does not grow with pauses or with other load on the machine.
 *
 * @param port a free loopback port for the server's JMX agent
 */
record RaftThreadWork(int port) {
    /** Returns the JVM options with which the server must start. */
    String jvmOptions() {
        return String.join(
                " -Dcom.sun.management.jmxremote.",
                "-Djava.rmi.server.hostname=localhost",
                "host=localhost",
                "port=" + port,
                "rmi.port=" + port,
                "authenticate=false",
                "ssl=false");
    }

    @SuppressWarnings("BanJNDI") // the test controls the address
    long allocatedBytes() throws IOException {
        var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://localhost:" + port + "/jmxrmi");
        try (var connector = JMXConnectorFactory.connect(url)) {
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
