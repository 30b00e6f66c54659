package io.raftqueue.server.jmx;

import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Audit;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentCaller;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.access.VisibleNames;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanServer;
import javax.management.MBeanServerDelegate;
import javax.management.MBeanServerNotification;
import javax.management.Notification;
import javax.management.ObjectInstance;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import org.jspecify.annotations.Nullable;

/**
 * One client's view of this JVM's MBeans: the RaftQueue MBeans that its roles allow, and the platform's stats if it may browse all queues. Anything
 * not listed here is denied, so that methods added in later Java versions cannot bypass it. In particular, a client
 * cannot create MBeans, or reach any that load classes, read files or run commands.
 */
final class GuardedBeans implements InvocationHandler {
    private static final String RAFTQUEUE_DOMAIN = "io.raftqueue";
    private static final String JAVA_DOMAIN = "java.lang";

    /** The read-only operations that JConsole calls to show threads. */
    private static final Set<String> THREAD_OPERATIONS = Set.of(
            "getThreadInfo",
            "dumpAllThreads",
            "findDeadlockedThreads",
            "findMonitorDeadlockedThreads",
            "getThreadCpuTime",
            "getThreadUserTime");

    /** The operations of a node whose first argument is the queue that they change. */
    private static final Set<String> NAMING_A_QUEUE = Set.of("deleteQueue", "send");

    private final MBeanServer beans;
    private final Supplier<AccessList> access;
    private final Client authenticated;
    private final String from;

    /** JConsole keeps polling after a refusal, so a connection's revocation is audited once. */
    private final AtomicBoolean revocationAudited = new AtomicBoolean();

    private GuardedBeans(MBeanServer beans, Supplier<AccessList> access, Client authenticated, String from) {
        this.beans = beans;
        this.access = access;
        this.authenticated = authenticated;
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
        Object[] args = arguments == null ? new Object[0] : arguments;
        Client client = access.get().lookUp(authenticated);
        if (client == null) {
            String reason = "the token of " + authenticated.name() + " was revoked";
            if (!revocationAudited.getAndSet(true)) {
                Audit.log(authenticated.name(), from, "JMX refused: " + reason);
            }
            throw new SecurityException(reason);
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
                rejectFilter(args);
                return names(client, (ObjectName) args[0]);
            }
            case "queryMBeans" -> {
                rejectFilter(args);
                return instances(client, (ObjectName) args[0]);
            }
            case "isRegistered" -> {
                return canSee(client, (ObjectName) args[0]) && beans.isRegistered((ObjectName) args[0]);
            }
            case "getClassLoaderFor" -> {
                if (!canSee(client, (ObjectName) args[0])) {
                    // The JDK asks before each operation, so a refusal here would keep that out of the audit log.
                    return GuardedBeans.class.getClassLoader();
                }
            }
            case "getMBeanInfo",
                    "getObjectInstance",
                    "isInstanceOf",
                    "getAttribute",
                    "getAttributes",
                    "addNotificationListener",
                    "removeNotificationListener" -> {
                if (!canSee(client, (ObjectName) args[0])) {
                    throw new InstanceNotFoundException(
                            args[0] + " does not exist or is not visible to " + client.name());
                }
                if (args.length > 1 && args[1] instanceof ObjectName) {
                    throw accessDenied(client, "an MBean cannot be a listener");
                }
                return callAs(
                        client,
                        caller(client, queue((ObjectName) args[0]), method.getName()),
                        () -> call(method, args));
            }
            case "invoke" -> {
                return invokeOperation(
                        client, (ObjectName) args[0], String.valueOf(args[1]), (Object[]) args[2], (String[]) args[3]);
            }
            default -> {
                List<?> rest = Stream.of(args).skip(1).toList();
                audit(method.getName(), args.length == 0 ? null : args[0], rest, AuditResult.REFUSED);
                throw accessDenied(client, method.getName() + " is not allowed over remote JMX");
            }
        }
        return call(method, args);
    }

    private @Nullable Object call(Method method, Object[] args) throws Throwable {
        try {
            return method.invoke(beans, args);
        } catch (InvocationTargetException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private Set<ObjectName> names(Client client, @Nullable ObjectName pattern) {
        return beans.queryNames(pattern, null).stream()
                .filter(name -> canSee(client, name))
                .collect(Collectors.toSet());
    }

    private Set<ObjectInstance> instances(Client client, @Nullable ObjectName pattern) {
        return beans.queryMBeans(pattern, null).stream()
                .filter(bean -> canSee(client, bean.getObjectName()))
                .collect(Collectors.toSet());
    }

    /** Rejects a query filter, which could inspect MBeans that the client must not see. */
    private static void rejectFilter(Object[] args) {
        if (args[1] != null) {
            throw new SecurityException("attribute queries are not allowed over remote JMX: query by name");
        }
    }

    private static boolean canSee(Client client, ObjectName bean) {
        if (bean.equals(MBeanServerDelegate.DELEGATE_NAME)) {
            return client.maySomewhere(ClientRole.BROWSE); // JConsole listens to it for new MBeans
        }
        return bean.getDomain().equals(JAVA_DOMAIN)
                ? client.mayEverywhere(ClientRole.BROWSE) // the JVM's arguments and properties may hold passwords
                : may(client, ClientRole.BROWSE, bean);
    }

    /** Whether the client can see the MBean that the notification is about. */
    static boolean canReceive(Client client, Notification notification) {
        Object subject = notification instanceof MBeanServerNotification registration
                ? registration.getMBeanName()
                : notification.getSource();
        return subject instanceof ObjectName bean && canSee(client, bean);
    }

    private static boolean may(Client client, ClientRole role, ObjectName bean) {
        if (!bean.getDomain().equals(RAFTQUEUE_DOMAIN)) {
            return false;
        }
        String queue = queue(bean);
        return queue == null ? client.mayEverywhere(role) : client.may(role, queue);
    }

    /** Returns null for the bean of a node. */
    private static @Nullable String queue(ObjectName bean) {
        String name = bean.getKeyProperty("name");
        return name != null && name.startsWith("\"") ? ObjectName.unquote(name) : name;
    }

    private @Nullable Object invokeOperation(
            Client client, ObjectName bean, String operation, Object @Nullable [] arguments, String @Nullable [] types)
            throws Throwable {
        List<?> values = arguments == null ? List.of() : Arrays.asList(arguments);
        String queue = queue(bean);
        boolean changes;
        try {
            checkVisible(client, bean, operation);
            changes = !isReadOnly(bean, operation);
            if (changes) {
                boolean namesQueue = queue == null && NAMING_A_QUEUE.contains(operation) && !values.isEmpty();
                authorizeChange(client, namesQueue ? String.valueOf(values.get(0)) : queue, operation);
            }
        } catch (SecurityException | InstanceNotFoundException denied) {
            audit(operation, bean, values, AuditResult.REFUSED);
            throw denied;
        }
        boolean auditFirst = changes && queue == null; // an operation on the node may end the process
        if (auditFirst) {
            audit(operation, bean, values, AuditResult.ALLOWED);
        }
        Object result;
        try {
            result = callAs(
                    client, caller(client, queue, operation), () -> beans.invoke(bean, operation, arguments, types));
        } catch (SecurityException deniedForSecondQueue) {
            audit(operation, bean, values, AuditResult.REFUSED);
            throw deniedForSecondQueue;
        } catch (Throwable failure) {
            if (changes) {
                audit(operation, bean, values, AuditResult.FAILED);
            }
            throw failure;
        }
        if (changes && !auditFirst) {
            audit(operation, bean, values, AuditResult.ALLOWED);
        }
        return result;
    }

    private enum AuditResult {
        ALLOWED(""),
        REFUSED(" refused"),
        FAILED(" failed");

        private final String suffix;

        AuditResult(String suffix) {
            this.suffix = suffix;
        }
    }

    private void audit(String operation, @Nullable Object subject, List<?> arguments, AuditResult outcome) {
        Audit.log(authenticated.name(), from, Audit.jmxCall(operation, subject, arguments) + outcome.suffix);
    }

    private interface BeanCall {
        @Nullable
        Object run() throws Throwable;
    }

    /** Lets the MBean authorize the caller for a second queue, and hide other queues in its errors. */
    private static @Nullable Object callAs(Client client, Operation.Caller caller, BeanCall call) throws Throwable {
        CurrentCaller.set(caller, new VisibleNames(client::may));
        try {
            return call.run();
        } catch (RuntimeMBeanException e) {
            throw e.getCause() instanceof SecurityException denied ? denied : e;
        } finally {
            CurrentCaller.clear();
        }
    }

    private static void checkVisible(Client client, ObjectName bean, String operation) throws JMException {
        if (!canSee(client, bean)) {
            throw new InstanceNotFoundException(bean + " does not exist or is not visible to " + client.name());
        }
        if (bean.getDomain().equals(JAVA_DOMAIN)
                && !("Threading".equals(bean.getKeyProperty("type")) && THREAD_OPERATIONS.contains(operation))) {
            throw accessDenied(client, operation + " of " + bean + " is not allowed over remote JMX");
        }
    }

    private boolean isReadOnly(ObjectName bean, String operation) throws JMException {
        if (bean.getDomain().equals(JAVA_DOMAIN)) {
            return THREAD_OPERATIONS.contains(operation);
        }
        MBeanOperationInfo[] overloads = Stream.of(beans.getMBeanInfo(bean).getOperations())
                .filter(info -> info.getName().equals(operation))
                .toArray(MBeanOperationInfo[]::new);
        return overloads.length > 0
                && Arrays.stream(overloads).allMatch(info -> info.getImpact() == MBeanOperationInfo.INFO);
    }

    private static void authorizeChange(Client client, @Nullable String queue, String method) {
        if (queue == null) {
            if (!client.mayEverywhere(ClientRole.ADMIN)) {
                throw missingRole(client, method, "admin");
            }
            return;
        }
        Operation operation = switch (method) {
            case "changeSetting", "resetSetting", "extendTimeToLive" -> Operation.CONFIGURE;
            case "send", "cancel" -> Operation.SEND;
            case "cancelById" -> Operation.CANCEL;
            case "subscribe", "unsubscribe" -> Operation.SUBSCRIBE;
            case "convertToTopic" -> Operation.CONVERT;
            default -> Operation.MANAGE;
        };
        operation.authorize(caller(client, queue, method), queue, null);
    }

    private static Operation.Caller caller(Client client, @Nullable String queue, String method) {
        return (role, name) -> {
            if (!client.may(role, name)) {
                throw missingRole(client, method, role.word() + (name.equals(queue) ? "" : " for queue " + name));
            }
        };
    }

    private static SecurityException missingRole(Client client, String method, String role) {
        return accessDenied(client, method + " needs role " + role + ", and this client has only: " + client.allowed());
    }

    private static SecurityException accessDenied(Client client, String reason) {
        return new SecurityException("access denied for " + client.name() + ": " + reason);
    }
}
