package io.raftqueue.jmx;

import java.lang.management.ManagementFactory;
import java.util.regex.Pattern;
import javax.management.InstanceAlreadyExistsException;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers beans with the platform MBean server. A failure is logged as a warning. */
final class Registry {
    private static final Logger LOG = LoggerFactory.getLogger(Registry.class);
    private static final Pattern NEEDS_QUOTES = Pattern.compile("[,=:\"*?\\n]");
    private static final int MAX_INSTANCES = 1_000;

    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();

    /** Returns the value for use in an object name, quoted if necessary. */
    static String value(String plain) {
        return plain.isEmpty() || NEEDS_QUOTES.matcher(plain).find() ? ObjectName.quote(plain) : plain;
    }

    /** Registers the bean, adding {@code instance=} if the name is taken. Returns the name, or null on failure. */
    @Nullable
    ObjectName register(Object bean, String name) {
        try {
            for (int instance = 1; instance <= MAX_INSTANCES; instance++) {
                var candidate = new ObjectName(instance == 1 ? name : name + ",instance=" + instance);
                try {
                    server.registerMBean(bean, candidate);
                    if (instance > 1) {
                        LOG.warn("JMX name {} is taken in this JVM: registered as {}", name, candidate);
                    }
                    return candidate;
                } catch (InstanceAlreadyExistsException taken) {
                    LOG.debug("JMX name {} is taken", candidate, taken);
                }
            }
            LOG.warn(
                    "JMX name {} is taken {} times in this JVM: not registered; are nodes left open?",
                    name,
                    MAX_INSTANCES);
        } catch (JMException | RuntimeException e) {
            LOG.warn("{} could not be registered with JMX; nothing else is affected", name, e);
        }
        return null;
    }

    void unregister(ObjectName name) {
        try {
            server.unregisterMBean(name);
        } catch (InstanceNotFoundException notFound) {
            LOG.debug("{} was already unregistered", name, notFound);
        } catch (JMException | RuntimeException e) {
            LOG.warn("{} could not be unregistered from JMX; nothing else is affected", name, e);
        }
    }
}
