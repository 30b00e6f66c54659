package io.raftqueue.server.jmx;

import io.raftqueue.internal.access.AccessList;
import io.raftqueue.internal.access.Audit;
import io.raftqueue.internal.access.Client;
import io.raftqueue.internal.access.ClientRole;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanServer;
import javax.management.ObjectInstance;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/**
 * One client's view of this JVM's MBeans: the RaftQueue MBeans that its roles allow, and the platform's stats. Anything
 * not listed here is denied, so that methods added in later Java versions cannot bypass it. In particular, a client
 * cannot create MBeans, or reach any that load classes, read files or run commands.
 */
final class GuardedBeans implements InvocationHandler {
    private static final String OURS = "io.raftqueue";
    private static final String JAVA = "java.lang";

    /** The read-only operations that JConsole calls to show threads. */
    private static final Set<String> ABOUT_THREADS = Set.of(
            "getThreadInfo",
            "dumpAllThreads",
            "findDeadlockedThreads",
            "findMonitorDeadlockedThreads",
            "getThreadCpuTime",
            "getThreadUserTime");

    private final MBeanServer beans;
    private final Supplier<AccessList> access;
    private final Client admitted;
    private final String from;

    private GuardedBeans(MBeanServer beans, Supplier<AccessList> access, Client admitted, String from) {
        this.beans = beans;
        this.access = access;
        this.admitted = admitted;
        this.from = from;
    }

    /**
     * @param access the current access list. It is checked on every call, so that revoking a token takes effect
     * @param from the client's address, for the audit log
     */
    static MBeanServer of(MBeanServer beans, Supplier<AccessList> access, Client client, String from) {
        return (MBeanServer) Proxy.newProxyInstance(
                GuardedBeans.class.getClassLoader(),
                new Class<?>[] {MBeanServer.class},
                new GuardedBeans(beans, access, client, from));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        Object[] given = arguments == null ? new Object[0] : arguments;
        Client client = access.get().same(admitted);
        if (client == null) {
            throw new SecurityException("the token of " + admitted.name() + " was revoked");
        }
        switch (method.getName()) {
            case "getDefaultDomain", "getClassLoaderRepository" -> {} // the JDK needs the second one to load arguments
            case "getMBeanCount" -> {
                return names(client, null).size();
            }
            case "getDomains" -> {
                return names(client, null).stream()
                        .map(ObjectName::getDomain)
                        .distinct()
                        .toArray(String[]::new);
            }
            case "queryNames" -> {
                refuseFilter(given);
                return names(client, (ObjectName) given[0]);
            }
            case "queryMBeans" -> {
                refuseFilter(given);
                return instances(client, (ObjectName) given[0]);
            }
            case "isRegistered" -> {
                return sees(client, (ObjectName) given[0]) && beans.isRegistered((ObjectName) given[0]);
            }
            case "getMBeanInfo",
                    "getObjectInstance",
                    "isInstanceOf",
                    "getClassLoaderFor",
                    "getAttribute",
                    "getAttributes",
                    "addNotificationListener",
                    "removeNotificationListener" -> {
                if (!sees(client, (ObjectName) given[0])) {
                    throw new InstanceNotFoundException(
                            given[0] + " does not exist or is not visible to " + client.name());
                }
                if (given.length > 1 && given[1] instanceof ObjectName) {
                    throw refusal(client, "an MBean cannot be a listener");
                }
            }
            case "invoke" -> checkOperation(client, (ObjectName) given[0], String.valueOf(given[1]));
            default -> throw refusal(client, method.getName() + " is not allowed over remote JMX");
        }
        try {
            return method.invoke(beans, given);
        } catch (InvocationTargetException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private Set<ObjectName> names(Client client, @Nullable ObjectName pattern) {
        return beans.queryNames(pattern, null).stream()
                .filter(name -> sees(client, name))
                .collect(Collectors.toSet());
    }

    private Set<ObjectInstance> instances(Client client, @Nullable ObjectName pattern) {
        return beans.queryMBeans(pattern, null).stream()
                .filter(bean -> sees(client, bean.getObjectName()))
                .collect(Collectors.toSet());
    }

    /** Rejects a query filter, which could inspect MBeans that the client must not see. */
    private static void refuseFilter(Object[] given) {
        if (given[1] != null) {
            throw new SecurityException("attribute queries are not allowed over remote JMX: query by name");
        }
    }

    private static boolean sees(Client client, ObjectName bean) {
        return bean.getDomain().equals(JAVA)
                ? client.maySomewhere(ClientRole.BROWSE)
                : may(client, ClientRole.BROWSE, bean);
    }

    private static boolean may(Client client, ClientRole role, ObjectName bean) {
        if (!bean.getDomain().equals(OURS)) {
            return false;
        }
        String queue = bean.getKeyProperty("name");
        return queue == null
                ? client.mayEverywhere(role)
                : client.may(role, queue.startsWith("\"") ? ObjectName.unquote(queue) : queue);
    }

    private void checkOperation(Client client, ObjectName bean, String operation) throws JMException {
        if (bean.getDomain().equals(JAVA)) {
            if (!sees(client, bean)
                    || !"Threading".equals(bean.getKeyProperty("type"))
                    || !ABOUT_THREADS.contains(operation)) {
                throw refusal(client, operation + " of " + bean + " is not allowed over remote JMX");
            }
            return;
        }
        if (!sees(client, bean)) {
            throw new InstanceNotFoundException(bean + " does not exist or is not visible to " + client.name());
        }
        MBeanOperationInfo[] named = Stream.of(beans.getMBeanInfo(bean).getOperations())
                .filter(each -> each.getName().equals(operation))
                .toArray(MBeanOperationInfo[]::new);
        boolean reads =
                named.length > 0 && Arrays.stream(named).allMatch(each -> each.getImpact() == MBeanOperationInfo.INFO);
        if (!reads) {
            if (!may(client, ClientRole.ADMIN, bean)) {
                throw refusal(client, operation + " needs role admin, and this client has only: " + client.allowed());
            }
            Audit.log(client.name(), from, "JMX " + operation + " of " + bean);
        }
    }

    private static SecurityException refusal(Client client, String why) {
        return new SecurityException("access denied for " + client.name() + ": " + why);
    }
}
