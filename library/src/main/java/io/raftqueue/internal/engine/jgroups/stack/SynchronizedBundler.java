package io.raftqueue.internal.engine.jgroups.stack;

import java.util.Map;
import java.util.Set;
import org.jgroups.Message;
import org.jgroups.Version;
import org.jgroups.protocols.PerDestinationBundler;

/**
 * Closes a race in the per-destination bundler of JGroups 5.4. If two threads send the first messages to a member, each
 * creates its queue, and the sender thread may wait on the discarded one for as long as that member is in the view.
 * Sending only adds to a queue, so no thread waits long for the lock. Public because JGroups creates it by name.
 */
public final class SynchronizedBundler extends PerDestinationBundler {
    private static final String TYPE = "bundler_type";
    private static final Set<String> STOCK_TYPES =
            Set.of("per-destination", "pd", "pdb", PerDestinationBundler.class.getName());

    /** Replaces the stock bundler in the properties of a transport, if this version of JGroups has the race. */
    static void replaceStock(Map<String, String> properties) {
        if (Version.version < Version.encode(5, 5, 0) && STOCK_TYPES.contains(properties.getOrDefault(TYPE, ""))) {
            properties.put(TYPE, SynchronizedBundler.class.getName());
        }
    }

    @Override
    public synchronized void send(Message message) throws Exception {
        super.send(message);
    }
}
