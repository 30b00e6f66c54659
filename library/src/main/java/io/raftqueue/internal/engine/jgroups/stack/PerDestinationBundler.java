package io.raftqueue.internal.engine.jgroups.stack;

import java.util.Map;
import java.util.Set;
import org.jgroups.Message;
import org.jgroups.Version;

/**
 * Closes a race in the per-destination bundler of JGroups 5.4. If two threads send the first messages to a member, each
 * creates its queue, and the sender thread may wait on the discarded one for as long as that member is in the view.
 * Sending only adds to a queue, so no thread waits long for the lock.
 *
 * <p>It is public because JGroups creates it by name, and has the simple name of the stock class because that begins the names
 * of its JMX attributes.
 */
public final class PerDestinationBundler extends org.jgroups.protocols.PerDestinationBundler {
    private static final String TYPE = "bundler_type";
    private static final Set<String> STOCK_TYPES =
            Set.of("per-destination", "pd", "pdb", org.jgroups.protocols.PerDestinationBundler.class.getName());

    /** Replaces the stock bundler in the properties of a transport, if this version of JGroups has the race. */
    static void replaceStock(Map<String, String> properties) {
        if (Version.version < Version.encode(5, 5, 0) && STOCK_TYPES.contains(properties.getOrDefault(TYPE, ""))) {
            properties.put(TYPE, PerDestinationBundler.class.getName());
        }
    }

    @Override
    public synchronized void send(Message message) throws Exception {
        super.send(message);
    }
}
