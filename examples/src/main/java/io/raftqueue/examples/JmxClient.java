package io.raftqueue.examples;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import com.sun.tools.attach.VirtualMachineDescriptor;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Set;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import javax.management.openmbean.CompositeData;
import javax.management.openmbean.TabularData;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Prints every attribute of every node and queue, as JConsole shows them. It needs only the JDK, and no class of
 * RaftQueue. Without an address, it searches the JVMs of this user on this machine.
 *
 * <pre>
 * java -cp examples/target/examples.jar io.raftqueue.examples.JmxClient                  # local JVMs
 * java -cp examples/target/examples.jar io.raftqueue.examples.JmxClient localhost:9010   # -Dcom.sun.management.jmxremote.port
 * </pre>
 */
public final class JmxClient {
    private JmxClient() {}

    /** Prints all beans and exits. */
    public static void main(String[] args) throws IOException, JMException {
        int beans = args.length > 0 ? connect("service:jmx:rmi:///jndi/rmi://" + args[0] + "/jmxrmi") : local();
        System.out.println(beans == 0 ? "no RaftQueue node found: start one, or give HOST:PORT" : beans + " beans");
    }

    private static int local() throws JMException {
        int beans = 0;
        long self = ProcessHandle.current().pid();
        for (VirtualMachineDescriptor descriptor : VirtualMachine.list()) {
            if (!descriptor.id().equals(Long.toString(self))) {
                try {
                    VirtualMachine jvm = VirtualMachine.attach(descriptor);
                    String address = jvm.startLocalManagementAgent();
                    jvm.detach();
                    beans += connect(address);
                } catch (AttachNotSupportedException | IOException e) {
                    System.out.println("JVM " + descriptor.id() + " cannot be inspected: " + e.getMessage());
                }
            }
        }
        return beans;
    }

    @SuppressWarnings("BanJNDI") // the address comes from the user
    private static int connect(String url) throws IOException, JMException {
        try (var connector = JMXConnectorFactory.connect(new JMXServiceURL(url))) {
            return print(connector.getMBeanServerConnection());
        }
    }

    /** Prints the MBeans of a JVM and returns their number. */
    static int print(MBeanServerConnection jvm) throws IOException, JMException {
        Set<ObjectName> names = jvm.queryNames(new ObjectName("io.raftqueue:*"), null);
        for (ObjectName name : names.stream()
                .sorted(Comparator.comparing(ObjectName::getCanonicalName))
                .toList()) {
            System.out.println(name);
            MBeanAttributeInfo[] attributes = jvm.getMBeanInfo(name).getAttributes();
            Arrays.sort(attributes, Comparator.comparing(MBeanAttributeInfo::getName));
            for (MBeanAttributeInfo attribute : attributes) {
                System.out.println("  " + attribute.getName() + " = " + value(jvm, name, attribute.getName()));
            }
        }
        return names.size();
    }

    private static String value(MBeanServerConnection jvm, ObjectName name, String attribute)
            throws IOException, JMException {
        try {
            return text(jvm.getAttribute(name, attribute));
        } catch (RuntimeMBeanException e) {
            return "(" + e.getTargetException().getMessage() + ")";
        }
    }

    /** The value as text. JMX converts a list of records to CompositeData[], and a map to TabularData. */
    private static String text(Object value) {
        if (value instanceof CompositeData[] rows) {
            return Arrays.stream(rows).map(JmxClient::fields).collect(Collectors.joining(""));
        }
        if (value instanceof String[] lines) {
            return "\n    " + String.join("\n    ", lines);
        }
        if (value instanceof TabularData map) {
            return map.values().stream()
                    .map(CompositeData.class::cast)
                    .map(entry -> "\n    " + entry.get("key") + ": " + entry.get("value"))
                    .sorted()
                    .collect(Collectors.joining(""));
        }
        return String.valueOf(value);
    }

    private static String fields(CompositeData row) {
        return row.getCompositeType().keySet().stream()
                .map(key -> key + "=" + row.get(key))
                .collect(Collectors.joining(", ", "\n    ", ""));
    }
}
