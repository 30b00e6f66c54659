package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeOptions;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.jgroups.stack.PeerStack;
import io.raftqueue.internal.engine.jgroups.stack.StackSource;
import io.raftqueue.internal.engine.jgroups.stack.StackXml;
import io.raftqueue.internal.engine.log.CorruptLogException;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.RejoinMarker;
import io.raftqueue.internal.engine.log.StoppedLog;
import io.raftqueue.internal.engine.log.StoredTransport;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.membership.LeaderSearch;
import io.raftqueue.internal.engine.membership.StoredConfiguration;
import io.raftqueue.internal.engine.net.NameLookup;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.model.command.CommandCodec;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link LeaderSearch} at the address of a node whose start has found damage, and begins the rejoin if it succeeds. */
final class DamagedStart implements PeerPort.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedStart.class);
    private static final long ASK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final NodeOptions options;
    private final TransportChoice choice;
    private final Timing timing;
    private final CorruptLogException damage;
    /** Messages that do not fit are dropped: members repeat them. */
    private final BlockingQueue<Envelope> received = new ArrayBlockingQueue<>(64);

    DamagedStart(NodeOptions options, TransportChoice choice, Timing timing, CorruptLogException damage) {
        this.options = options;
        this.choice = choice;
        this.timing = timing;
        this.damage = damage;
    }

    /** Returns when the directory has its marker, so that opening it again rejoins. Otherwise throws the cause and the remedy. */
    void beginRejoin() throws Exception {
        String storedAddress = options.raftAddress().isEmpty() ? salvageOwnAddress() : options.raftAddress();
        NioDirectory disk = NioDirectory.open(options.directory());
        // If the identity is what is damaged, this throws as the first attempt did.
        try (DataDirectory directory = DataDirectory.open(disk, options.id(), UUID::randomUUID)) {
            if (!LeaderSearch.isPossible(directory.identity(), options.begin())) {
                throw damage;
            }
            RejoinMarker earlier = directory.rejoinMarker();
            String ownAddress = storedAddress == null && earlier != null ? earlier.ownAddress() : storedAddress;
            if (ownAddress == null) {
                throw failure("The node cannot rejoin by itself, because its Raft address is lost too: specify it");
            }
            LOG.warn(
                    "{}: {}; looking for a leader, to get a new copy",
                    directory.identity().name(),
                    damage.finding());
            String leader = findLeader(directory, choice.resolve(DataDirectory.transportOf(disk)), ownAddress);
            if (leader == null) {
                throw failure(
                        "The node would rejoin by itself, but no leader of a cluster with this member has responded:"
                                + " start the other members, and then this one again");
            }
            directory.beginRejoin(leader, ownAddress);
            LOG.warn(
                    "{} rejoins its cluster through {}, and keeps the old files until it has caught up",
                    directory.identity().name(),
                    leader);
        }
        if (choice.stack() != null && !choice.stack().isReusable()) {
            throw new NodeFailedException(
                    "not started: " + damage.finding()
                            + ". The node rejoins its cluster at its next start, because finding"
                            + " the leader has used up its JGroups channel: start it again with a new one",
                    damage);
        }
    }

    private NodeFailedException failure(String reason) {
        return new NodeFailedException(
                "not started: " + damage.finding() + ". Nothing in it was changed. " + reason
                        + ". Keep this directory: an older copy would lose what was acknowledged since. On a single node,"
                        + " \"queue export\" saves the messages that are intact; see also \"A directory does not open\" in"
                        + " server-launcher/docs/troubleshooting.md",
                damage);
    }

    /** Returns null if the log's last configuration is unreadable too. */
    private @Nullable String salvageOwnAddress() {
        try (StoppedLog stopped = StoppedLog.open(options.directory(), CommandCodec::locate, true)) {
            return StoredConfiguration.raftAddress(stopped.log(), stopped.identity());
        } catch (LogException | IllegalStateException unreadable) {
            LOG.debug("{} does not tell its Raft address", options.directory(), unreadable);
            return null;
        }
    }

    private @Nullable String findLeader(DataDirectory directory, StoredTransport transport, String ownAddress)
            throws Exception {
        String name = directory.identity().name();
        try (NodeTls tls = options.tls() == null ? null : NodeTls.ofMember(options.tls(), name)) {
            var endpoint = PeerEndpoint.of(
                    HostPort.parse("raftAddress", ownAddress, HostPort.Use.CONNECT), options.bindAddress(), tls);
            if (transport == StoredTransport.DIRECT) {
                try (PeerConnections connections = endpoint.listen(Transport.DIRECT, this)) {
                    connections.open();
                    return search(directory, ownAddress, connections, true);
                }
            }
            StackSource source = choice.stack() == null ? StackXml.SHIPPED : choice.stack();
            try (PeerStack stack = PeerStack.open(source, name, endpoint, this)) {
                stack.connect(() -> {});
                return search(directory, ownAddress, stack.links(), stack.usesRaftPort());
            }
        }
    }

    /** @param resolves false on an application's own transport, where a Raft address is only a label */
    private @Nullable String search(DataDirectory directory, String ownAddress, PeerLinks links, boolean resolves)
            throws InterruptedException {
        Clock clock = timing.clock();
        var search = new LeaderSearch(
                directory.identity(),
                ownAddress,
                options.begin(),
                ConsensusOptions.of(timing.electionTimeout()),
                UUID.randomUUID(),
                clock.nanoTime());
        Map<String, NameLookup> lookups = new HashMap<>();
        while (!search.isOver(clock.nanoTime())) {
            long askedAt = clock.nanoTime();
            search.ask(
                    name -> resolves
                            ? lookups.computeIfAbsent(name, NameLookup::new).poll()
                            : List.of(name),
                    (address, hello) -> links.send(address, null, PeerCodec.encodeParts(hello), false));
            clock.sleepUntil(askedAt + ASK_INTERVAL_NANOS);
            for (Envelope message = received.poll(); message != null; message = received.poll()) {
                search.receive(message, askedAt); // the earliest time at which it may have arrived
            }
        }
        return search.leaderAddress();
    }

    @Override
    public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
        Envelope message = PeerCodec.decode(frame);
        if (!message.message().isBulk()) {
            boolean unused = received.offer(message);
        }
    }
}
