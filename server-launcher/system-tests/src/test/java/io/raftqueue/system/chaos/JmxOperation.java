package io.raftqueue.system.chaos;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.faults.NetworkLab;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** Invokes an operation of a node's MBean by attaching locally, as JConsole does, so the node needs no JVM flags. */
public final class JmxOperation {
    private JmxOperation() {}

    /**
     * Invokes the operation and returns true.
     *
     * @throws IOException with the operation's output, if it was rejected
     */
    static boolean call(NetworkLab lab, NodeSlot slot, String operation, String... arguments) throws IOException {
        var command = new ArrayList<>(lab.prefix(slot.number()));
        command.addAll(ChildJvm.command(
                List.of(ChildJvm.QUICK_JIT, "-Xmx64m"),
                JmxOperation.class,
                Long.toString(slot.process().pid()),
                slot.id(),
                operation));
        command.addAll(List.of(arguments));
        SystemCommand.run(command);
        return true;
    }

    /** Arguments: process id, node id, operation, and the operation's arguments. */
    @SuppressWarnings("BanJNDI") // the address comes from a local JVM
    public static void main(String[] arguments) throws IOException, JMException, AttachNotSupportedException {
        VirtualMachine jvm = VirtualMachine.attach(arguments[0]);
        String address = jvm.startLocalManagementAgent();
        jvm.detach();
        Object[] operationArguments = Arrays.copyOfRange(arguments, 3, arguments.length);
        String[] types = new String[operationArguments.length];
        Arrays.fill(types, String.class.getName());
        try (var connector = JMXConnectorFactory.connect(new JMXServiceURL(address))) {
            connector
                    .getMBeanServerConnection()
                    .invoke(
                            new ObjectName("io.raftqueue:type=Node,node=" + arguments[1]),
                            arguments[2],
                            operationArguments,
                            types);
        } catch (RuntimeMBeanException rejected) {
            throw rejected.getTargetException();
        }
    }
}
