package io.raftqueue.server.jmx;

import io.raftqueue.internal.base.access.Client;
import java.io.IOException;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.management.remote.NotificationResult;
import javax.management.remote.TargetedNotification;
import javax.management.remote.rmi.RMIConnectionImpl;
import javax.management.remote.rmi.RMIServerImpl;
import org.jspecify.annotations.Nullable;

/**
 * A connection that withholds the notifications that its client may not see now. {@link GuardedBeans} cannot do that,
 * because the JDK delivers notifications from a buffer that all connections share.
 */
final class GuardedConnection extends RMIConnectionImpl {
    private final Supplier<@Nullable Client> client;

    /** @param client supplies the client with its current roles, or null if its token was revoked */
    GuardedConnection(RMIServerImpl server, String id, Map<String, ?> settings, Supplier<@Nullable Client> client) {
        // Omit the subject, for which Java would require a security manager.
        super(server, id, server.getDefaultClassLoader(), null, settings);
        this.client = client;
    }

    @Override
    public @Nullable NotificationResult fetchNotifications(long sequenceNumber, int max, long timeoutMillis)
            throws IOException {
        NotificationResult fetched = super.fetchNotifications(sequenceNumber, max, timeoutMillis);
        if (fetched == null) {
            return null; // the connection is closing
        }
        Client current = client.get();
        return new NotificationResult(
                fetched.getEarliestSequenceNumber(),
                fetched.getNextSequenceNumber(),
                Stream.of(fetched.getTargetedNotifications())
                        .filter(targeted ->
                                current != null && GuardedBeans.canReceive(current, targeted.getNotification()))
                        .toArray(TargetedNotification[]::new));
    }
}
