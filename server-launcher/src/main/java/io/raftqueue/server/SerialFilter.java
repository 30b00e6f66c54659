package io.raftqueue.server;

import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.Status;

/**
 * Blocks Java deserialization JVM-wide, as defense in depth: RaftQueue never uses it, but JGroups has code for it. Only
 * JMX clients such as JConsole need it, so JMX classes are allowed on RMI threads.
 */
final class SerialFilter {
    private static final String RMI_THREADS = "RMI TCP Connection";

    private static final ObjectInputFilter JMX = ObjectInputFilter.Config.createFilter("maxdepth=32;maxrefs=100000;"
            + "java.lang.*;java.math.*;java.util.*;javax.management.*;javax.management.openmbean.*;"
            + "javax.management.remote.*;javax.management.remote.rmi.*;javax.security.auth.Subject*;"
            + "javax.management.relation.MBeanServerNotificationFilter;"
            + "java.rmi.MarshalledObject;java.rmi.server.*;java.rmi.dgc.*;!*");

    private SerialFilter() {}

    /** Installs the filter. Must be called first. A filter set with -Djdk.serialFilter is kept. */
    static void install() {
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(SerialFilter::check);
        }
    }

    static Status check(ObjectInputFilter.FilterInfo info) {
        return Thread.currentThread().getName().startsWith(RMI_THREADS) ? JMX.checkInput(info) : Status.REJECTED;
    }
}
