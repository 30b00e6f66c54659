package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.engine.jgroups.stack.StackSource;
import io.raftqueue.internal.engine.log.StoredTransport;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The transport that a node was asked to use.
 *
 * @param transport null for that of its directory
 * @param stack the user's own JGroups stack; null for none
 */
public record TransportChoice(
        @Nullable Transport transport, @Nullable StackSource stack) {

    /** A stack implies the JGroups transport. */
    public TransportChoice {
        if (stack != null) {
            if (transport == Transport.DIRECT) {
                throw new IllegalStateException(
                        "the direct transport uses no JGroups stack: leave the stack out, or choose the jgroups transport");
            }
            transport = Transport.JGROUPS;
        }
    }

    /** Refuses an unusable stack, before the directory is touched. */
    void check(boolean tls) {
        if (stack != null) {
            stack.check(tls);
        }
    }

    /** Refuses the directory of a member, if its cluster uses something else. */
    void checkDirectory(Path directory, StoredTransport stored) {
        if (transport != null && transport != transportOf(stored)) {
            throw new IllegalStateException(
                    "data directory " + directory + " belongs to a cluster on the " + transportOf(stored)
                            + " transport, not on " + transport
                            + ": start it with that transport; to change transports, take a backup and restore it into a new directory");
        }
        if (transport == null && stored == StoredTransport.OWN_STACK) { // the shipped stack would lack its encryption
            throw new IllegalStateException("data directory " + directory
                    + " last ran on your own JGroups stack: give it again (" + NodeOption.JGROUPS_STACK
                    + "), or choose the shipped one with " + NodeOption.TRANSPORT.with(Transport.JGROUPS));
        }
    }

    /** Returns what runs on a directory that has passed the checks. */
    StoredTransport resolve(StoredTransport stored) {
        if (stack != null) {
            return StoredTransport.OWN_STACK;
        }
        return (transport == null ? transportOf(stored) : transport) == Transport.DIRECT
                ? StoredTransport.DIRECT
                : StoredTransport.SHIPPED_STACK;
    }

    static Transport transportOf(StoredTransport stored) {
        return stored == StoredTransport.DIRECT ? Transport.DIRECT : Transport.JGROUPS;
    }
}
