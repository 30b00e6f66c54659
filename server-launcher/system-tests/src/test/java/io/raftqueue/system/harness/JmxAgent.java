package io.raftqueue.system.harness;

import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.util.List;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** The JVM's own JMX agent, on a loopback port and without authentication. */
public record JmxAgent(int port) {
    public static JmxAgent onFreePort() {
        return new JmxAgent(FreePorts.one());
    }

    /** Returns the options with which the JVM must start. */
    public List<String> jvmFlags() {
        return List.of(
                "-Dcom.sun.management.jmxremote.port=" + port,
                "-Dcom.sun.management.jmxremote.rmi.port=" + port,
                "-Dcom.sun.management.jmxremote.host=localhost",
                "-Djava.rmi.server.hostname=localhost",
                "-Dcom.sun.management.jmxremote.authenticate=false",
                "-Dcom.sun.management.jmxremote.ssl=false");
    }

    @SuppressWarnings("BanJNDI") // the test controls the address
    public JMXConnector connect() throws IOException {
        return JMXConnectorFactory.connect(
                new JMXServiceURL("service:jmx:rmi:///jndi/rmi://localhost:" + port + "/jmxrmi"));
    }
}
