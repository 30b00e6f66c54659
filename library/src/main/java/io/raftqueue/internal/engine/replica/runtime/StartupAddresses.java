package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.membership.MembersList;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the addresses of a starting node against the name service and its directory, before it sends anything. */
final class StartupAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(StartupAddresses.class);

    private StartupAddresses() {}

    /**
     * Waits until the host on which the node listens is known, and returns why other machines cannot connect, or null.
     *
     * @throws IOException if the host stays unknown
     */
    static @Nullable String checkOwn(PeerEndpoint endpoint, Begin begin) throws IOException {
        HostPort bind = endpoint.bind();
        if (OwnAddress.SYSTEM.await(bind) == null) {
            throw new IOException("cannot listen on raft address " + bind
                    + ": its host is not known; check the name and this machine's DNS configuration, or listen on all"
                    + " interfaces with " + NodeOption.BIND_ADDRESS.with(":" + bind.port()));
        }
        List<HostPort> peers = new MembersList(begin)
                .contacts().stream()
                        .map(address -> HostPort.parse("members", address, HostPort.Use.CONNECT))
                        .toList();
        String problem = begin instanceof Begin.Standalone ? null : OwnAddress.SYSTEM.describeLoopback(bind, peers);
        if (problem != null) {
            LOG.warn(problem);
        }
        return problem;
    }

    /** Compares the members list with the stored members. Records and returns the addresses that the node must not contact. */
    static Set<String> checkList(
            DataDirectory directory, @Nullable Configuration stored, Begin begin, String ownAddress, int voters)
            throws IOException {
        if (stored == null) {
            return Set.of();
        }
        var list = new MembersList(begin);
        // With voters, unlisted members may vote. A restored directory starts a new cluster.
        if (voters == 0 && !directory.identity().bootstrapPending()) {
            list.warnOfUnlisted(stored);
        }
        Set<String> former = list.formerAddresses(stored, ownAddress, directory.formerAddresses());
        directory.recordFormerAddresses(former);
        return former;
    }
}
