package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import javax.management.InstanceNotFoundException;
import javax.management.MBeanServerConnection;
import javax.management.MBeanServerDelegate;
import javax.management.MBeanServerNotification;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import javax.net.ssl.SSLContext;
import javax.rmi.ssl.SslRMIClientSocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code -jmx=PORT} requires TLS and a token, and exposes only our MBeans, as far as the roles allow, and the JVM's
 * stats.
 */
@SuppressWarnings("BanJNDI") // the test controls the addresses
class RemoteJmxIT extends ProcessFixture {

    private final int port = processes.freePort();

    private JMXConnector connect(String... login) throws Exception {
        return JMXConnectorFactory.connect(
                new JMXServiceURL("service:jmx:rmi:///jndi/rmi://localhost:" + port + "/jmxrmi"),
                Map.of(
                        JMXConnector.CREDENTIALS,
                        login,
                        "com.sun.jndi.rmi.factory.socket",
                        new SslRMIClientSocketFactory()));
    }

    @Test
    @Tag("slow")
    void showsWhatRolesAllowAndRunsNoCode() throws Exception {
        processes.run("certs -cluster=shop node01=localhost");
        String ops = processes.run("token ops admin").get(0);
        String readerToken = processes.run("token look browse orders*").get(0);
        String send = processes.run("token shop send").get(0);
        NodeProcess node = processes
                .startNode("node01", "-leader -tls=certs/node01.pem -access=access.txt -jmx=" + port)
                .awaitLeadership();
        var client = new NodeClient(
                NodeProcess.TIMEOUT, new ClientCredentials(processes.directory().resolve("certs/ca.pem"), ops));
        for (String queue : List.of("orders", "mails")) {
            assertStatus(201, client.post(node.http(), "/queues/" + queue + "/messages", "hello"));
        }
        SSLContext before = SSLContext.getDefault();
        SSLContext.setDefault(Trust.contextFor(processes.directory().resolve("certs/ca.pem")));
        try {
            asAdmin(ops);
            asReader(readerToken);
            assertThatThrownBy(() -> connect("shop", send))
                    .isInstanceOf(SecurityException.class)
                    .hasMessageContaining("needs role browse");
            assertThatThrownBy(() -> connect("look", ops))
                    .isInstanceOf(SecurityException.class)
                    .hasMessageContaining("no client has this name and this token");
            assertThatThrownBy(this::connect).isInstanceOf(SecurityException.class);
            assertRegistryIsReadOnly();
            notificationsAndJvmDetailsFollowTheToken(client, node.http(), ops, readerToken);
        } finally {
            SSLContext.setDefault(before);
        }
        assertThat(node.warnings()).isEmpty();
    }

    private void notificationsAndJvmDetailsFollowTheToken(NodeClient client, HostPort server, String ops, String reader)
            throws Exception {
        try (JMXConnector admin = connect("ops", ops);
                JMXConnector restricted = connect("look", reader)) {
            MBeanServerConnection jvm = restricted.getMBeanServerConnection();
            assertThatThrownBy(() ->
                            jvm.getAttribute(new ObjectName(ManagementFactory.RUNTIME_MXBEAN_NAME), "InputArguments"))
                    .isInstanceOf(InstanceNotFoundException.class);

            List<String> seenByAdmin = registeredQueues(admin);
            List<String> seenByReader = registeredQueues(restricted);
            for (String queue : List.of("mails-new", "orders-new")) {
                client.post(server, "/queues/" + queue + "/messages", "hello");
                eventually().until(() -> seenByAdmin.contains(queue));
            }
            eventually().until(() -> seenByReader.contains("orders-new"));
            assertThat(seenByReader).containsExactly("orders-new");

            Path access = processes.directory().resolve("access.txt");
            String lines = Files.readString(access);
            TestAuthority.write(access, lines.replaceAll("(?m)^look .*$", ""));
            eventually()
                    .untilAsserted(() -> assertThatThrownBy(jvm::getMBeanCount).hasMessageContaining("revoked"));
            client.post(server, "/queues/orders-while-revoked/messages", "hello");
            eventually().until(() -> seenByAdmin.contains("orders-while-revoked"));

            // Notifications arrive in order, so a later one shows that the earlier one was withheld.
            TestAuthority.write(access, lines);
            eventually().ignoreException(SecurityException.class).until(() -> jvm.getMBeanCount() > 0);
            client.post(server, "/queues/orders-later/messages", "hello");
            eventually().until(() -> seenByReader.contains("orders-later"));
            assertThat(seenByReader).containsExactly("orders-new", "orders-later");
        }
    }

    /** Listens for new MBeans as JConsole does, and collects the names of their queues. */
    private static List<String> registeredQueues(JMXConnector connector) throws Exception {
        var queues = new CopyOnWriteArrayList<String>();
        connector
                .getMBeanServerConnection()
                .addNotificationListener(
                        MBeanServerDelegate.DELEGATE_NAME,
                        (notification, unused) -> queues.add(((MBeanServerNotification) notification)
                                .getMBeanName()
                                .getKeyProperty("name")),
                        null,
                        null);
        return queues;
    }

    private void asAdmin(String token) throws Exception {
        var name = new ObjectName("io.raftqueue:type=Node,node=node01");
        try (JMXConnector connector = connect("ops", token)) {
            MBeanServerConnection jvm = connector.getMBeanServerConnection();
            assertThat(jvm.getAttribute(name, "Summary")).isEqualTo("node01 Leader*");
            assertThat(jvm.invoke(name, "snapshot", null, null)).isNotNull();
            assertThat(jvm.getAttribute(new ObjectName(ManagementFactory.RUNTIME_MXBEAN_NAME), "VmName"))
                    .isNotNull();
            assertThat(List.of(jvm.getDomains()))
                    .containsExactlyInAnyOrder("io.raftqueue", "java.lang", "JMImplementation");
            assertThat(jvm.queryNames(null, null).stream()
                            .map(ObjectName::getDomain)
                            .collect(Collectors.toSet()))
                    .containsExactlyInAnyOrder("io.raftqueue", "java.lang", "JMImplementation");

            // The known ways to execute code, write files or kill a node through JMX.
            assertThatThrownBy(() -> jvm.createMBean("javax.management.loading.MLet", new ObjectName("x:type=MLet")))
                    .isInstanceOf(SecurityException.class);
            assertThatThrownBy(() -> jvm.invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"), "vmVersion", null, null))
                    .isInstanceOf(InstanceNotFoundException.class);
            assertThatThrownBy(() -> jvm.invoke(
                            new ObjectName("com.sun.management:type=HotSpotDiagnostic"),
                            "dumpHeap",
                            new Object[] {"x.hprof", true},
                            new String[] {"java.lang.String", "boolean"}))
                    .isInstanceOf(InstanceNotFoundException.class);
            assertThatThrownBy(() -> jvm.invoke(new ObjectName("java.lang:type=Memory"), "gc", null, null))
                    .isInstanceOf(SecurityException.class);
            assertThatThrownBy(() -> jvm.setAttribute(
                            new ObjectName("java.lang:type=Memory"), new javax.management.Attribute("Verbose", true)))
                    .isInstanceOf(SecurityException.class);
            assertThatThrownBy(() -> jvm.unregisterMBean(name)).isInstanceOf(SecurityException.class);
        }
    }

    private void asReader(String token) throws Exception {
        var orders = new ObjectName("io.raftqueue:type=Queue,node=node01,name=orders");
        var mails = new ObjectName("io.raftqueue:type=Queue,node=node01,name=mails");
        try (JMXConnector connector = connect("look", token)) {
            MBeanServerConnection jvm = connector.getMBeanServerConnection();
            await().until(() -> jvm.isRegistered(orders));
            assertThat(jvm.queryNames(new ObjectName("io.raftqueue:*"), null)).containsExactly(orders);
            assertThat(jvm.getAttribute(orders, "Depth")).isEqualTo(1L);
            assertThat((Object[]) jvm.invoke(orders, "browse", new Object[] {10}, new String[] {"int"}))
                    .hasSize(1);
            assertThatThrownBy(() -> jvm.invoke(orders, "purge", null, null))
                    .isInstanceOf(SecurityException.class)
                    .hasMessageContaining("purge needs role admin, and this client has only: browse orders");
            assertThatThrownBy(() -> jvm.getAttribute(mails, "Depth")).isInstanceOf(InstanceNotFoundException.class);
        }
    }

    /** Otherwise any local user could rebind the entry and collect tokens. */
    private void assertRegistryIsReadOnly() throws Exception {
        Registry registry = LocateRegistry.getRegistry("localhost", port, new SslRMIClientSocketFactory());
        assertThat(registry.list()).containsExactly("jmxrmi");
        assertThatThrownBy(() -> registry.rebind("jmxrmi", registry.lookup("jmxrmi")))
                .hasStackTraceContaining("REJECTED");
        assertThat(registry.list()).containsExactly("jmxrmi");
    }
}
