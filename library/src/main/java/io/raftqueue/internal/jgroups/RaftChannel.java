package io.raftqueue.internal.jgroups;

import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.log.EncodedState;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.net.PeerConnections;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;

/** The channel of the built-in engine: a facade, which no message crosses. */
public final class RaftChannel implements NodeChannel {
    /** How much of a node's ID a JGroups address can hold. */
    public static final int MAX_ID_BYTES = 255;

    private static final String CLUSTER = "raftqueue";

    public interface Node {
        /** Starts the Raft thread. */
        void start();

        /** Stops the Raft thread, and waits for it to terminate. */
        void stop();

        NodeStatus status();

        /**
         * Submits the commands of an encoded {@code CommandBatch}, on the leader only.
         *
         * @return the encoded results, once all are committed and applied here
         */
        CompletableFuture<byte[]> append(byte[] batch);

        /** The applied state, in the format of a snapshot. */
        CompletableFuture<EncodedState> state();
    }

    private final RaftProtocol raft;
    private final JChannel channel;
    private final RaftHandle handle;

    public RaftChannel(String name, Node node, SegmentedLog log, PeerConnections connections) throws Exception {
        this.raft = new RaftProtocol(name, node, log);
        this.channel = new JChannel(new PeerTransport(connections), raft);
        channel.setName(name);
        channel.addAddressGenerator(() -> address(name));
        this.handle = new RaftHandle(channel, new AppliedState(node));
    }

    /** Returns a node's address, derived from its name so that every node knows the leader's address. */
    static ExtendedUUID address(String name) {
        byte[] id = name.getBytes(StandardCharsets.UTF_8);
        UUID uuid = UUID.nameUUIDFromBytes(id);
        return new ExtendedUUID(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits())
                .put(RAFT.raft_id_key, Arrays.copyOf(id, Math.min(id.length, MAX_ID_BYTES)));
    }

    @Override
    public void connect() throws Exception {
        channel.connect(CLUSTER);
    }

    @Override
    public void roleChanged(Role to) {
        raft.roleChanged(to);
    }

    @Override
    public <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        raft.callbacks = callbacks;
        return type.isInstance(handle) ? type.cast(handle) : null;
    }

    @Override
    public void close() {
        channel.close();
    }
}
