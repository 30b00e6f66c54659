package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.JmxAgent;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** JMX over RMI, as JConsole uses it, through the serial filter of the launcher. */
@Tag("gate")
class JmxIT extends ProcessFixture {

    @Test
    void aRemoteClientReadsAndOperates() throws Exception {
        JmxAgent jmx = JmxAgent.onFreePort();
        NodeProcess node = processes.startSingleNode(Launch.plain().withJvmFlags(jmx.jvmFlags()));
        node.send("seen by JMX");

        try (var connector = jmx.connect()) {
            MBeanServerConnection jvm = connector.getMBeanServerConnection();
            var name = new ObjectName("io.raftqueue:type=Node,node=node01");
            var queue = new ObjectName("io.raftqueue:type=Queue,node=node01,name=default");

            await().untilAsserted(() -> assertThat(jvm.queryNames(new ObjectName("io.raftqueue:*"), null))
                    .contains(name, queue));
            assertThat(jvm.getAttribute(name, "Summary")).isEqualTo("node01 Leader*");
            assertThat(jvm.getAttribute(queue, "Depth")).isEqualTo(1L);
            jvm.invoke(queue, "purge", null, null);
            assertThat(node.get("/recieve").body()).isEqualTo("{\"Data\":{}}\n");
            assertThatThrownBy(() -> jvm.invoke(
                            name, "join", new Object[] {"node09", "localhost:" + processes.freePort()}, new String[] {
                                "java.lang.String", "java.lang.String"
                            }))
                    .hasStackTraceContaining("no RaftQueue node responds at localhost:");
        }
        assertThat(node.warnings())
                .singleElement()
                .asString()
                .endsWith("WARN JMX purge of io.raftqueue:type=Queue,node=node01,name=default returned: 1");
    }
}
