package io.raftqueue.internal.engine.jgroups.stack;

import java.lang.reflect.Proxy;
import java.net.SocketException;
import java.util.concurrent.Callable;
import org.jgroups.JChannel;
import org.jgroups.logging.CustomLogFactory;
import org.jgroups.logging.Log;
import org.jgroups.logging.LogFactory;
import org.jgroups.logging.Slf4jLogImpl;
import org.jgroups.stack.Configurator;
import org.jgroups.util.StackType;
import org.jgroups.util.Util;

/**
 * On a machine without a network, JGroups warns for each part of a stack that it has no default address (JGRP000026). A node
 * needs none, so the warning is dropped while it creates its channel. An application that has used JGroups earlier, or has a
 * log factory of its own, keeps the warning.
 */
final class LoopbackWarning {
    private static final ThreadLocal<Boolean> SUPPRESSED = new ThreadLocal<>();

    static {
        if (LogFactory.getCustomLogFactory() == null && lacksDefaultAddress()) {
            install(LogFactory.getLog(Configurator.class));
        }
    }

    private LoopbackWarning() {}

    static JChannel suppressedIn(Callable<JChannel> constructor) throws Exception {
        SUPPRESSED.set(true);
        try {
            return constructor.call();
        } finally {
            SUPPRESSED.remove();
        }
    }

    /** Other machines get no warning, and keep their log factory: another thread may be starting a stack of its own. */
    private static boolean lacksDefaultAddress() {
        try {
            return Util.getNonLoopbackAddress(StackType.IPv4) == null
                    || Util.getNonLoopbackAddress(Util.getIpStackType()) == null;
        } catch (SocketException e) {
            return false; // JGroups repeats the lookup when it creates the channel
        }
    }

    /** The class takes its log from the JVM's one factory when it is initialized, so the factory is replaced meanwhile. */
    private static void install(Log original) {
        var filtered = (Log) Proxy.newProxyInstance(
                Log.class.getClassLoader(),
                new Class<?>[] {Log.class},
                (proxy, method, arguments) -> SUPPRESSED.get() != null
                                && method.getName().equals("warn")
                                && String.valueOf(arguments[0]).startsWith("JGRP000026")
                        ? null
                        : method.invoke(original, arguments));
        LogFactory.setCustomLogFactory(new CustomLogFactory() {
            @Override
            public Log getLog(Class<?> owner) {
                return owner == Configurator.class ? filtered : getLog(owner.getName());
            }

            @Override
            public Log getLog(String category) {
                return new Slf4jLogImpl(category);
            }
        });
        try {
            boolean unused = Configurator.skipSettingDefaultValues(); // a getter, which initializes the class
        } finally {
            LogFactory.setCustomLogFactory(null);
        }
    }
}
