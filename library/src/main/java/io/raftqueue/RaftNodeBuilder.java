package io.raftqueue;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.jmx.NodeBeans;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds and starts a {@link RaftNode}. A setter throws {@link IllegalArgumentException} for a bad value, and
 * {@link IllegalStateException} when it is called twice. Not thread-safe.
 *
 * <p>One call says how the node begins: {@link #standalone()}, {@link #bootstrap()}, {@link #members(String...)},
 * {@link #join(String)} or {@link #awaitJoin()}. If the directory has data, the call only has to agree with it, and may
 * be left out. So the same program works at every start.
 */
public final class RaftNodeBuilder {
    private static final int LARGEST_BATCH = 64 << 20;
    private static final String DEFAULT_ID = "node01";

    private @Nullable String id;
    private @Nullable Path directory;
    private @Nullable Beginning beginning;
    private @Nullable String raftAddress;
    private @Nullable String bindAddress;
    private @Nullable String httpAddress;
    private @Nullable Duration timeout;
    private @Nullable Integer maxMessageBytes;
    private @Nullable Integer maxBatchBytes;
    private @Nullable Long diskWatermarkBytes;
    private @Nullable Boolean fsync;
    private @Nullable Boolean jmx;
    private @Nullable Tls tls;
    private @Nullable Tracing tracing;
    private boolean deleteOnClose;
    private final List<NodeListener> listeners = new ArrayList<>();

    /** How the node begins, and the call that said so, for error messages. */
    private record Beginning(Begin begin, String call) {
        @Override
        public String toString() {
            return call;
        }
    }

    RaftNodeBuilder() {}

    /** The unique name of this node: 1 to 128 characters without blanks, commas or {@code =}. */
    public RaftNodeBuilder id(String id) {
        this.id = SetterChecks.once("id", this.id, SetterChecks.nodeId(id));
        return this;
    }

    /** Where the node keeps its data; created if missing. One process at a time can use it. */
    public RaftNodeBuilder directory(Path directory) {
        this.directory = SetterChecks.once("directory", this.directory, directory);
        return this;
    }

    /** The node runs alone, on a free loopback port unless {@link #raftAddress} is set. */
    public RaftNodeBuilder standalone() {
        return begin(new Begin.Standalone(), "standalone()");
    }

    /** The node starts a new cluster, which other nodes may join. */
    public RaftNodeBuilder bootstrap() {
        return begin(new Begin.Bootstrap(), "bootstrap()");
    }

    /**
     * The node belongs to a fixed first membership, given in the same way on every node. Its {@link #id} is one of
     * them.
     *
     * @param members 1 to 7, each {@code id=host:port}
     */
    public RaftNodeBuilder members(String... members) {
        List<String> checked = SetterChecks.members(members);
        return begin(new Begin.Members(checked), "members(" + String.join(", ", checked) + ")");
    }

    /**
     * The node joins a cluster through any of its members, and tries until it is in.
     *
     * @param raftAddress {@code host:port} at which that member is reached by Raft, not by HTTP
     */
    public RaftNodeBuilder join(String raftAddress) {
        return begin(
                new Begin.Join(SetterChecks.address("join", raftAddress, HostPort.Use.TO_REACH)),
                "join(" + raftAddress + ")");
    }

    /**
     * The node waits until a member adds it, by {@link RaftNode#join} or {@code POST /join}. If it was a member before it
     * lost its data, its cluster takes it back.
     */
    public RaftNodeBuilder awaitJoin() {
        return begin(new Begin.AwaitJoin(), "awaitJoin()");
    }

    private RaftNodeBuilder begin(Begin begin, String call) {
        this.beginning = SetterChecks.once("how the node begins", this.beginning, new Beginning(begin, call));
        return this;
    }

    /** {@code host:port} at which the other members reach this node. Its host name is looked up for each connection. */
    public RaftNodeBuilder raftAddress(String raftAddress) {
        this.raftAddress = SetterChecks.once(
                "raftAddress",
                this.raftAddress,
                SetterChecks.address("raftAddress", raftAddress, HostPort.Use.TO_REACH));
        return this;
    }

    /**
     * {@code host:port} to listen on, if that differs from {@link #raftAddress}; {@code :3001} means all interfaces.
     */
    public RaftNodeBuilder bindAddress(String bindAddress) {
        this.bindAddress = SetterChecks.once(
                "bindAddress",
                this.bindAddress,
                SetterChecks.address("bindAddress", bindAddress, HostPort.Use.TO_LISTEN));
        return this;
    }

    /**
     * {@code host:port} at which this node serves HTTP, for the other members to show. Only the HTTP adapter opens that
     * port.
     */
    public RaftNodeBuilder httpAddress(String httpAddress) {
        this.httpAddress = SetterChecks.once(
                "httpAddress",
                this.httpAddress,
                SetterChecks.address("httpAddress", httpAddress, HostPort.Use.TO_REACH));
        return this;
    }

    /**
     * How long each call waits for the cluster; up to 365 days, 10 s unless set. {@link RaftQueue#withTimeout} changes
     * it.
     */
    public RaftNodeBuilder timeout(Duration timeout) {
        this.timeout = SetterChecks.once("timeout", this.timeout, SetterChecks.duration("timeout", timeout));
        return this;
    }

    /** The largest payload of a message in bytes, up to 16 MiB; 1 MiB unless set. Set the same on every node. */
    public RaftNodeBuilder maxMessageBytes(int bytes) {
        this.maxMessageBytes = SetterChecks.once(
                "maxMessageBytes", this.maxMessageBytes, SetterChecks.between("maxMessageBytes", 1, bytes, 16 << 20));
        return this;
    }

    /**
     * The largest sum of the payloads of one {@code sendAll} in bytes, up to 64 MiB; 16 MiB unless set. Set the same on
     * every node.
     */
    public RaftNodeBuilder maxBatchBytes(int bytes) {
        this.maxBatchBytes = SetterChecks.once(
                "maxBatchBytes", this.maxBatchBytes, SetterChecks.between("maxBatchBytes", 1, bytes, LARGEST_BATCH));
        return this;
    }

    /**
     * Sends are refused below this number of free bytes on the disk, while takes and purges go on. 0 turns the check
     * off. Unless set, it is 1 GiB, or 5 % of the disk if that is less.
     */
    public RaftNodeBuilder diskWatermarkBytes(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("diskWatermarkBytes is " + bytes + ": it is 0 (no check) or more");
        }
        this.diskWatermarkBytes = SetterChecks.once("diskWatermarkBytes", this.diskWatermarkBytes, bytes);
        return this;
    }

    /**
     * Whether a write counts only after fsync; true unless set.
     *
     * @param fsync false is faster, but a power cut may lose accepted messages and let a node vote twice: for tests
     *     only
     */
    public RaftNodeBuilder fsync(boolean fsync) {
        this.fsync = SetterChecks.once("fsync", this.fsync, fsync);
        return this;
    }

    /**
     * The certificates for the connections between members: see {@link Tls#pem}. Without them, whoever reaches
     * {@link #raftAddress} can read and change everything.
     */
    public RaftNodeBuilder tls(Tls tls) {
        this.tls = SetterChecks.once("tls", this.tls, tls);
        return this;
    }

    /** Whether the node registers MBeans ({@code io.raftqueue:type=Node,node=<id>}); true unless set. */
    public RaftNodeBuilder jmx(boolean jmx) {
        this.jmx = SetterChecks.once("jmx", this.jmx, jmx);
        return this;
    }

    /** Carries traces along with messages; none unless set. */
    public RaftNodeBuilder tracing(Tracing tracing) {
        this.tracing = SetterChecks.once("tracing", this.tracing, tracing);
        return this;
    }

    /** Adds a listener for all events from the start on. May be called several times. */
    public RaftNodeBuilder listener(NodeListener listener) {
        listeners.add(listener);
        return this;
    }

    /** @param parent where the temporary directory is created */
    static RaftNode temporary(Path parent) {
        try {
            return new RaftNodeBuilder()
                    .directory(Files.createTempDirectory(parent, "raftqueue-"))
                    .standalone()
                    .deleteOnClose()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("no temporary directory can be made: " + e.getMessage(), e);
        }
    }

    private RaftNodeBuilder deleteOnClose() {
        deleteOnClose = true;
        return this;
    }

    /**
     * Starts the node. It runs on this machine when this returns; its calls then wait for a leader, up to their
     * deadline.
     *
     * @throws IllegalStateException when a required setting is missing, when the directory belongs to another node or
     *     cluster or is used by another process, when it is empty and no call says how the node begins, or when the
     *     certificates of {@link #tls} cannot be used
     * @throws NodeFailedException when the directory cannot be read or is damaged
     * @throws UncheckedIOException when the directory cannot be created, or the node cannot listen on its Raft address
     */
    public RaftNode start() {
        NodeOptions options = options();
        ReplicatedNode node = ReplicatedNode.start(options);
        if (tracing != null) {
            node.tracing(tracing);
        }
        if (!Boolean.FALSE.equals(jmx)) {
            node.whenClosed(NodeBeans.register(node)::close);
        }
        return node;
    }

    /** The options, checked against each other. */
    NodeOptions options() {
        if (directory == null) {
            throw new IllegalStateException(
                    "directory is not set: say where the node keeps its data, .directory(Path.of(\"data/node01\"))");
        }
        Begin begin = beginning == null ? new Begin.Restart() : beginning.begin();
        if (begin instanceof Begin.Restart && isEmpty(directory)) {
            throw new IllegalStateException("directory " + directory
                    + " is empty and nothing says how this node begins: call one of .standalone(), .bootstrap(),"
                    + " .members(..), .join(raftAddress), .awaitJoin()");
        }
        return new NodeOptions(
                idFor(begin),
                directory,
                begin,
                addressFor(begin),
                bindAddress,
                httpAddress == null ? "" : httpAddress,
                timeout == null ? Duration.ofSeconds(10) : timeout,
                maxMessageBytes == null ? 1 << 20 : maxMessageBytes,
                maxBatchBytes == null ? 16 << 20 : maxBatchBytes,
                diskWatermarkBytes == null ? -1 : diskWatermarkBytes,
                fsync == null || fsync,
                deleteOnClose,
                listeners,
                tls);
    }

    private String idFor(Begin begin) {
        if (id != null) {
            return id;
        }
        if (begin instanceof Begin.Standalone) {
            return DEFAULT_ID;
        }
        if (begin instanceof Begin.Restart) {
            return "";
        }
        throw new IllegalStateException("id is not set: " + beginning
                + " needs the unique name of this node, .id(\"node01\"), the same at every start");
    }

    private String addressFor(Begin begin) {
        if (begin instanceof Begin.Members fixed) {
            String own = null;
            for (String member : fixed.members()) {
                if (member.startsWith(id + "=")) {
                    own = member.substring(member.indexOf('=') + 1);
                }
            }
            if (own == null) {
                throw new IllegalStateException("id " + id + " is not among " + beginning
                        + ": this node must be one of the members, on every node the same list");
            }
            if (raftAddress != null && !raftAddress.equals(own)) {
                throw new IllegalStateException("raftAddress is " + raftAddress + ", but " + beginning + " gives " + id
                        + " the address " + own + ": leave one of the two out");
            }
            return own;
        }
        if (raftAddress != null) {
            return raftAddress;
        }
        if (begin instanceof Begin.Standalone) {
            return "localhost:" + FreePort.find();
        }
        if (begin instanceof Begin.Restart) {
            return "";
        }
        throw new IllegalStateException("raftAddress is not set: " + beginning
                + " needs the address at which the other members reach this node, .raftAddress(\"localhost:3001\")");
    }

    private static boolean isEmpty(Path directory) {
        if (!Files.exists(directory)) {
            return true;
        }
        try (var files = Files.list(directory)) {
            return files.findAny().isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException("directory " + directory + " cannot be read: " + e.getMessage(), e);
        }
    }
}
