package io.raftqueue;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.platform.LoopbackPorts;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.text.VoterCount;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.engine.jgroups.stack.StackSource;
import io.raftqueue.internal.engine.jgroups.stack.StackXml;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.SizeLimit;
import io.raftqueue.jmx.NodeBeans;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntSupplier;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/**
 * Builds and starts a {@link RaftNode}. A setter throws {@link IllegalArgumentException} for an invalid value, and
 * {@link IllegalStateException} if it is called twice. Not thread-safe.
 *
 * <p>Choose one startup mode: {@link #standalone()}, {@link #bootstrap()}, {@link #members(String...)},
 * {@link #join(String)} or {@link #awaitJoin()}. Once the directory has data, the mode is optional and only has to be
 * consistent with that data, so the same code works for the first start and for restarts.
 */
public final class RaftNodeBuilder {
    private static final long MIN_HEAP_BYTES = 16 << 20;

    private static final int MAX_BATCH_BYTES = 64 << 20;
    private static final int MAX_PORT_ATTEMPTS = 5;
    private static final String DEFAULT_ID = "node01";
    private static final Duration BOOTSTRAP_PROBE = Duration.ofSeconds(10);

    private @Nullable String id;
    private @Nullable Path directory;
    private @Nullable StartupMode startupMode;
    private @Nullable Duration bootstrapAfter;
    private @Nullable Integer voters;
    private @Nullable String raftAddress;
    private @Nullable String bindAddress;
    private @Nullable String httpAddress;
    private @Nullable Duration timeout;
    private @Nullable Duration electionTimeout;
    private @Nullable Long maxHeapBytes;
    private @Nullable Integer maxMessageBytes;
    private @Nullable Integer maxBatchBytes;
    private @Nullable Long diskWatermarkBytes;
    private @Nullable Boolean fsync;
    private @Nullable Boolean jmx;
    private @Nullable Tls tls;
    private @Nullable Transport transport;
    private @Nullable StackSource stack;
    private @Nullable String group;
    private @Nullable Tracing tracing;
    private boolean deleteOnClose;
    private Clock clock = Clock.SYSTEM;
    private IntSupplier freePorts = LoopbackPorts::ephemeral;
    private final List<NodeListener> listeners = new ArrayList<>();

    /** The startup mode, with the builder call that selected it for error messages. */
    private record StartupMode(Begin begin, String call) {
        @Override
        public String toString() {
            return call;
        }
    }

    RaftNodeBuilder() {}

    /** Sets the unique node id: 1 to 128 characters without whitespace, commas or {@code =}. */
    public RaftNodeBuilder id(String id) {
        this.id = SetterChecks.once("id", this.id, SetterChecks.nodeId(id));
        return this;
    }

    /** Sets the data directory, which is created if missing. Only one process can use it at a time. */
    public RaftNodeBuilder directory(Path directory) {
        this.directory = SetterChecks.once("directory", this.directory, directory);
        return this;
    }

    /** Runs a single node, on a free loopback port unless {@link #raftAddress} is set. */
    public RaftNodeBuilder standalone() {
        return begin(new Begin.Standalone(), "standalone()");
    }

    /**
     * Bootstraps a new cluster, which other nodes can join. Use it on one node only.
     *
     * <p>Since 0.8.0 it can be combined with {@link #join}. A node with an empty directory then probes all addresses of that
     * host for 10 s. If it finds a cluster, even one without a leader, it joins and never bootstraps.
     */
    public RaftNodeBuilder bootstrap() {
        return begin(new Begin.Bootstrap(), "bootstrap()");
    }

    /**
     * Starts with a static initial membership, which must be the same on every node. It must include this node's
     * {@link #id}, unless {@link #voters} is set.
     *
     * @param members 1 to 7 entries of the form {@code id=host:port}
     */
    public RaftNodeBuilder members(String... members) {
        List<String> checked = SetterChecks.members(members);
        return begin(new Begin.Members(checked), "members(" + String.join(", ", checked) + ")");
    }

    /**
     * Joins a cluster through any of its members, retrying until it succeeds. With {@link #voters}, the host may be a
     * DNS name for all instances, including this one: each attempt resolves it again and tries all its addresses.
     *
     * @param raftAddress that member's Raft address ({@code host:port}), not its HTTP address
     */
    public RaftNodeBuilder join(String raftAddress) {
        return begin(
                new Begin.Join(SetterChecks.address("join", raftAddress, HostPort.Use.CONNECT)),
                "join(" + raftAddress + ")");
    }

    /**
     * Waits until a member adds this node with {@link RaftNode#join} or {@code POST /join}. A former member that has
     * lost its data is readmitted by its cluster.
     */
    public RaftNodeBuilder awaitJoin() {
        return begin(new Begin.AwaitJoin(), "awaitJoin()");
    }

    /**
     * Lets the cluster manage its own membership, so that instances can come and go. The leader keeps this many voters.
     * Further members are standbys: they hold a copy and offer the whole API, but do not count toward the majority. A
     * standby replaces an unlisted voter after three seconds without a response, and a listed one after a minute if the listed
     * nodes keep the majority of the votes. A new standby is not ready while such a replacement is pending. Use the same value
     * on every node.
     *
     * <p>{@link #members} must then have this many entries. The listed nodes are expected to return, and are never
     * removed automatically; they use their listed address, whatever {@link #raftAddress} says. Any other node needs a {@link #raftAddress}, finds the cluster through the list, and is
     * removed after it closes or goes silent.
     *
     * @param voters 3, 5 or 7
     * @since 0.7.0
     */
    public RaftNodeBuilder voters(int voters) {
        this.voters = SetterChecks.once("voters", this.voters, VoterCount.checked("voters", voters));
        return this;
    }

    private RaftNodeBuilder begin(Begin begin, String call) {
        var mode = new StartupMode(begin, call);
        Begin first = startupMode == null || bootstrapAfter != null ? null : startupMode.begin();
        if ((first instanceof Begin.Bootstrap && begin instanceof Begin.Join)
                || (first instanceof Begin.Join && begin instanceof Begin.Bootstrap)) {
            bootstrapAfter = BOOTSTRAP_PROBE;
            startupMode = begin instanceof Begin.Join ? mode : startupMode;
        } else {
            startupMode = SetterChecks.once("the startup mode", startupMode, mode);
        }
        return this;
    }

    /**
     * Sets the advertised {@code host:port} at which other members reach this node. The host name is resolved for each
     * connection.
     */
    public RaftNodeBuilder raftAddress(String raftAddress) {
        this.raftAddress = SetterChecks.once(
                "raftAddress",
                this.raftAddress,
                SetterChecks.address("raftAddress", raftAddress, HostPort.Use.CONNECT));
        return this;
    }

    /**
     * Sets the {@code host:port} to listen on, if it differs from {@link #raftAddress}. {@code :3001} binds all
     * interfaces.
     */
    public RaftNodeBuilder bindAddress(String bindAddress) {
        this.bindAddress = SetterChecks.once(
                "bindAddress", this.bindAddress, SetterChecks.address("bindAddress", bindAddress, HostPort.Use.BIND));
        return this;
    }

    /**
     * Sets the HTTP {@code host:port} that this node advertises to other members. The port is opened by the HTTP
     * adapter, not by this setting.
     */
    public RaftNodeBuilder httpAddress(String httpAddress) {
        this.httpAddress = SetterChecks.once(
                "httpAddress",
                this.httpAddress,
                SetterChecks.address("httpAddress", httpAddress, HostPort.Use.CONNECT));
        return this;
    }

    /**
     * Sets how long each call waits for the cluster: at most 365 days, 10 s by default. {@link RaftQueue#withTimeout}
     * overrides it.
     */
    public RaftNodeBuilder timeout(Duration timeout) {
        this.timeout = SetterChecks.once("timeout", this.timeout, SetterChecks.duration("timeout", timeout));
        return this;
    }

    /**
     * Sets how long the leader may be silent before this node starts an election: 250 ms to 30 s, 1 s by default. The
     * election starts at a random time between this timeout and twice as long, and a leader steps down after twice as
     * long without a majority. If the leader's connections close, as when its process dies, the election starts at once.
     *
     * <p>Raise it if network delays or pauses cause needless elections, and keep {@link #timeout} above twice its value.
     * Use the same value on every node; it may be changed with a rolling restart.
     *
     * @since 0.4.0
     */
    public RaftNodeBuilder electionTimeout(Duration timeout) {
        this.electionTimeout = SetterChecks.once(
                "electionTimeout",
                this.electionTimeout,
                TimeText.checked(
                        "electionTimeout", timeout, TimeLimits.MIN_ELECTION_TIMEOUT, TimeLimits.MAX_ELECTION_TIMEOUT));
        return this;
    }

    /**
     * Sets how much of the heap this node may count on, in bytes: at least 16 MiB, and by default the JVM's maximum.
     * The node derives its memory limits from this size, and rejects a send with an {@link OverloadedException} rather
     * than exceed them. Every member holds the whole state, so use the same value on every node.
     *
     * <p>Without it, sends that take heap are also rejected while the heap is nearly full after garbage collection.
     * That is a last resort, which leaves the application little room.
     *
     * @since 0.4.0
     */
    public RaftNodeBuilder maxHeapBytes(long bytes) {
        if (bytes < MIN_HEAP_BYTES) {
            throw new IllegalArgumentException(
                    "maxHeapBytes is " + bytes + ": it must be at least " + MIN_HEAP_BYTES + " (16 MiB)");
        }
        this.maxHeapBytes = SetterChecks.once("maxHeapBytes", this.maxHeapBytes, bytes);
        return this;
    }

    /** Sets the maximum payload size in bytes: at most 16 MiB, 1 MiB by default. Use the same value on every node. */
    public RaftNodeBuilder maxMessageBytes(int bytes) {
        this.maxMessageBytes = SetterChecks.once(
                "maxMessageBytes",
                this.maxMessageBytes,
                SetterChecks.between("maxMessageBytes", 1, bytes, SizeLimit.MAX_PAYLOAD_BYTES));
        return this;
    }

    /**
     * Sets the maximum total payload size of one {@code sendAll} in bytes: at most 64 MiB, 16 MiB by default. Use the
     * same value on every node.
     */
    public RaftNodeBuilder maxBatchBytes(int bytes) {
        this.maxBatchBytes = SetterChecks.once(
                "maxBatchBytes", this.maxBatchBytes, SetterChecks.between("maxBatchBytes", 1, bytes, MAX_BATCH_BYTES));
        return this;
    }

    /**
     * Sets the free disk space in bytes below which sends are rejected. Takes and purges continue. 0 disables the
     * check. Defaults to 1 GiB or 5% of the disk, whichever is less.
     */
    public RaftNodeBuilder diskWatermarkBytes(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("diskWatermarkBytes is " + bytes + ": it must be 0 (no check) or more");
        }
        this.diskWatermarkBytes = SetterChecks.once("diskWatermarkBytes", this.diskWatermarkBytes, bytes);
        return this;
    }

    /**
     * Sets whether writes are fsynced before they are acknowledged. Defaults to true.
     *
     * @param fsync false is faster, but a power failure may lose accepted messages and let a node vote twice; for tests
     *     only
     */
    public RaftNodeBuilder fsync(boolean fsync) {
        this.fsync = SetterChecks.once("fsync", this.fsync, fsync);
        return this;
    }

    /**
     * Enables mutual TLS between members; see {@link Tls#pem}. Without it, anyone who can reach {@link #raftAddress}
     * can read and modify all data.
     */
    public RaftNodeBuilder tls(Tls tls) {
        this.tls = SetterChecks.once("tls", this.tls, tls);
        return this;
    }

    /**
     * Sets how the members reach each other, which must be the same on all of them. Defaults to the transport of the
     * directory, and for a new or restored one to {@link Transport#DIRECT}.
     *
     * @since 0.5.0
     */
    public RaftNodeBuilder transport(Transport transport) {
        this.transport = SetterChecks.once("transport", this.transport, transport);
        return this;
    }

    /**
     * Sets the {@link #transport} by its older name.
     *
     * @param engine null for the default
     * @since 0.4.0
     */
    public RaftNodeBuilder engine(@Nullable Engine engine) {
        return engine == null ? this : transport(engine.transport());
    }

    /**
     * Uses {@link Transport#JGROUPS} with this stack instead of the shipped one. The node adds the Raft
     * protocols, so the stack must have none. Unless the XML says otherwise, its transport listens on
     * {@link #raftAddress} or {@link #bindAddress}, and diagnostics are off.
     *
     * @param xml the path of an XML file, or else of a resource on the class path
     * @since 0.4.0
     */
    public RaftNodeBuilder jgroupsStack(String xml) {
        if (xml.isBlank()) {
            throw new IllegalArgumentException("jgroupsStack is empty: give the path of an XML file or resource");
        }
        this.stack = SetterChecks.once("the JGroups stack", this.stack, new StackXml(xml));
        return this;
    }

    /**
     * Uses {@link Transport#JGROUPS} with this channel. The node adds the Raft protocols, connects the channel to the
     * {@link #jgroupsGroup}, and closes it when it stops. Nodes find each other through the view, so
     * {@link #raftAddress} only names this node and opens no port. Cannot be combined with {@link #tls}: encrypt in the
     * stack instead.
     *
     * @param channel an unconnected channel; to share a connected one, an unconnected {@code ForkChannel} of it
     * @since 0.4.0
     */
    public RaftNodeBuilder jgroupsChannel(JChannel channel) {
        this.stack = SetterChecks.once(
                "the JGroups stack", this.stack, new StackSource.Given(Objects.requireNonNull(channel, "channel")));
        return this;
    }

    /**
     * Sets the JGroups group that {@link #jgroupsStack} or {@link #jgroupsChannel} connects to, which must be the same on
     * every member. Defaults to {@code raftqueue}. Clusters that share a discovery store or a network need different
     * groups. {@link #start} refuses it without such a stack, and with a {@code ForkChannel}, which is in the group of
     * its main channel.
     *
     * @param name 1 to 128 of the characters {@code A-Z a-z 0-9 . _ -}
     * @throws IllegalArgumentException for any other name
     * @since 0.5.0
     */
    public RaftNodeBuilder jgroupsGroup(String name) {
        this.group = SetterChecks.once("jgroupsGroup", this.group, Name.checked("jgroupsGroup", name));
        return this;
    }

    /** Sets whether the node registers MBeans ({@code io.raftqueue:type=Node,node=<id>}). Defaults to true. */
    public RaftNodeBuilder jmx(boolean jmx) {
        this.jmx = SetterChecks.once("jmx", this.jmx, jmx);
        return this;
    }

    /** Enables trace context propagation from senders to handlers. Disabled by default. */
    public RaftNodeBuilder tracing(Tracing tracing) {
        this.tracing = SetterChecks.once("tracing", this.tracing, tracing);
        return this;
    }

    /** Adds a listener that receives all events from startup on. May be called more than once. */
    public RaftNodeBuilder listener(NodeListener listener) {
        listeners.add(listener);
        return this;
    }

    /** @param parent where the temporary directory is created */
    static RaftNode temporary(Path parent, Transport transport) {
        try {
            return new RaftNodeBuilder()
                    .transport(transport)
                    .directory(Files.createTempDirectory(parent, "raftqueue-"))
                    .standalone()
                    .forTests()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a temporary directory: " + Causes.message(e), e);
        }
    }

    /** Replaces the source of a standalone node's port. Visible for tests. */
    RaftNodeBuilder freePorts(IntSupplier freePorts) {
        this.freePorts = freePorts;
        return this;
    }

    private RaftNodeBuilder forTests() {
        deleteOnClose = true;
        clock = new SkippingClock();
        return this;
    }

    /**
     * Starts the node. When this method returns, the node is running but the cluster may not have a leader yet; calls
     * wait for one, up to their timeout.
     *
     * @throws IllegalStateException if a required setting is missing, if the directory belongs to another node or
     *     cluster or is in use by another process, if it is empty and no startup mode is set, or if the certificates of
     *     {@link #tls} are unusable; also for the directory of another {@link #transport}, or an unusable JGroups stack
     * @throws NodeFailedException if the directory is unreadable or corrupt
     * @throws UncheckedIOException if the directory cannot be created, or the node cannot bind its Raft address
     */
    public RaftNode start() {
        MemberNode node = startNode();
        if (tracing != null) {
            node.tracing(tracing);
        }
        if (!Boolean.FALSE.equals(jmx)) {
            node.whenClosed(NodeBeans.register(node)::close);
        }
        return node;
    }

    private MemberNode startNode() {
        HeapBudget heap = HeapBudget.ofThisProcess();
        for (int attempt = 1; ; attempt++) {
            NodeOptions options = options();
            try {
                return MemberNode.start(
                        options,
                        new TransportChoice(transport, StackSource.inGroup(stack, group)),
                        new Timing(
                                clock,
                                electionTimeout == null ? Timing.DEFAULT.electionTimeout() : electionTimeout,
                                bootstrapAfter),
                        maxHeapBytes == null ? heap : heap.limitedTo(maxHeapBytes),
                        voters == null ? 0 : voters);
            } catch (UncheckedIOException e) {
                // Another socket can take a free port while the node opens its log.
                if (!listensOnFreePort(options.begin())
                        || !Causes.includes(e, BindException.class)
                        || attempt == MAX_PORT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** A custom JGroups stack may have ports of its own, and an application's channel cannot be started twice. */
    private boolean listensOnFreePort(Begin begin) {
        return begin instanceof Begin.Standalone && raftAddress == null && bindAddress == null && stack == null;
    }

    /** Returns the options, after checking that they are consistent. */
    NodeOptions options() {
        if (directory == null) {
            throw new IllegalStateException(
                    "directory is not set: set the data directory with " + ".directory(Path.of(\"data/node01\"))");
        }
        Begin begin = startupMode == null ? new Begin.Restart() : startupMode.begin();
        if (begin instanceof Begin.Restart && isEmpty(directory)) {
            throw new IllegalStateException("directory " + directory
                    + " is empty and no startup mode is set: call one of .standalone(), .bootstrap(), "
                    + ".members(..), .join(raftAddress), .awaitJoin()");
        }
        checkVoters(begin);
        return new NodeOptions(
                idFor(begin),
                directory,
                begin,
                addressFor(begin),
                bindAddress,
                httpAddress == null ? "" : httpAddress,
                timeout == null ? Duration.ofSeconds(10) : timeout,
                maxMessageBytes == null ? 1 << 20 : maxMessageBytes,
                maxBatchBytes == null ? SizeLimit.MAX_BATCH_BYTES : maxBatchBytes,
                diskWatermarkBytes == null ? -1 : diskWatermarkBytes,
                fsync == null || fsync,
                deleteOnClose,
                listeners,
                tls);
    }

    private void checkVoters(Begin begin) {
        if (voters == null) {
            return;
        }
        if (begin instanceof Begin.Standalone) {
            throw new IllegalStateException("voters is " + voters + ", but standalone() runs a single node: remove"
                    + " voters, or form a cluster with members(..), bootstrap() or join(..)");
        }
        if (begin instanceof Begin.Members fixed && fixed.members().size() != voters) {
            throw new IllegalStateException(VoterCount.describeWrongList(
                    "voters", voters, "members", fixed.members().size()));
        }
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
        throw new IllegalStateException("id is not set: " + startupMode
                + " needs the unique name of this node, .id(\"node01\"), the same at every start");
    }

    private String addressFor(Begin begin) {
        if (begin instanceof Begin.Members fixed) {
            String ownAddress = null;
            for (String member : fixed.members()) {
                if (member.startsWith(id + "=")) {
                    ownAddress = member.substring(member.indexOf('=') + 1);
                }
            }
            if (ownAddress == null) {
                return unlistedAddress(fixed);
            }
            // With voters, the instances share one configuration, whose raftAddress is meant for the unlisted ones.
            if (voters == null && raftAddress != null && !raftAddress.equals(ownAddress)) {
                throw new IllegalStateException("raftAddress is " + raftAddress + ", but " + startupMode + " gives "
                        + id + " the address " + ownAddress + ": remove one of the two");
            }
            return ownAddress;
        }
        if (raftAddress != null) {
            return raftAddress;
        }
        if (begin instanceof Begin.Standalone) {
            return "localhost:" + freePorts.getAsInt();
        }
        if (begin instanceof Begin.Restart) {
            return "";
        }
        throw new IllegalStateException("raftAddress is not set: " + startupMode
                + " needs the address at which the other members reach this node, .raftAddress(\"localhost:3001\")");
    }

    private String unlistedAddress(Begin.Members list) {
        if (voters == null) {
            throw new IllegalStateException("id " + id + " is not among " + startupMode
                    + ": correct the id, or set voters on every node, so that further instances join as standbys");
        }
        if (raftAddress == null) {
            throw new IllegalStateException("raftAddress is not set: " + id + " is not among " + startupMode
                    + ", and needs the address at which the other members reach it, .raftAddress(\"app4:3001\")");
        }
        for (String member : list.members()) {
            if (member.endsWith("=" + raftAddress)) {
                throw new IllegalStateException("id " + id + " has the raftAddress of the listed member " + member
                        + ": use that id, or an address of its own");
            }
        }
        return raftAddress;
    }

    private static boolean isEmpty(Path directory) {
        if (!Files.exists(directory)) {
            return true;
        }
        try (var files = Files.list(directory)) {
            return files.findAny().isEmpty();
        } catch (IOException e) {
            throw new UncheckedIOException("directory " + directory + " cannot be read: " + Causes.message(e), e);
        }
    }
}
