package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftHost;
import io.raftqueue.internal.engine.log.SegmentedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.annotations.ManagedAttribute;
import org.jgroups.protocols.raft.Leader;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.util.CommitTable;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * The {@code RAFT} protocol of jgroups-raft, driven by the node's Raft thread instead of a thread of its own. Terms,
 * votes, roles and appends therefore never race. Other threads may only read. Its members come from the newest
 * configuration in the log, not from views. Public for JMX.
 */
@MBean(description = "jgroups-raft's replication, hardened by RaftQueue")
public final class HardenedRaft extends NodeRaft {

    final QueueStateMachine queues = new QueueStateMachine(this);
    private final Map<UUID, Address> addresses = new HashMap<>();

    /** The last index that this leader has sent to each follower, to tell resends from first sends. */
    private final Map<UUID, Long> lastSent = new HashMap<>();

    /** Not volatile: a thread only asks whether it wrote this itself. */
    private @Nullable Thread raftThread;

    private @Nullable RaftHost host;
    private @Nullable Configuration configuration;
    private long firstIndexOfTerm;
    private long countedOwnIndex;

    /** The voters as the protocols look them up: this server by its ID, the others by the names in their addresses. */
    private List<String> voterNames = List.of();

    private volatile List<String> voters = List.of();
    private volatile Role role = Role.Learner;
    private volatile boolean shutDown;
    private volatile @Nullable HostNode node;
    private volatile @Nullable Log readOnlyLog;

    HardenedRaft(String name) {
        super(name);
        id = RAFT_ID;
        synchronous = true;
        state_machine = queues;
        log_class = WritableLog.class.getName();
        _max_log_cache_size = 0;
        impl = new HardenedFollower(this);
    }

    void bind(RaftHost server) {
        host = server;
        local_addr = Addresses.of(server.self(), raft_id);
        log_impl = new WritableLog(server);
    }

    void attach(HostNode owner, SegmentedLog segments, Path directory) {
        log_dir = directory.toAbsolutePath().normalize().toString();
        node = owner;
        readOnlyLog = new ReadOnlyLog(segments, this::commitIndex);
    }

    /** Marks the caller as the Raft thread, which is a different thread from batch to batch. */
    void enter() {
        raftThread = Thread.currentThread();
    }

    @Override
    boolean isRaftThread() {
        return raftThread == Thread.currentThread();
    }

    @Override
    HostNode node() {
        return Objects.requireNonNull(node);
    }

    RaftHost host() {
        return Objects.requireNonNull(host);
    }

    private WritableLog writableLog() {
        return (WritableLog) log_impl;
    }

    Address address(UUID incarnation) {
        Address known = addresses.get(incarnation);
        return known != null ? known : Addresses.of(incarnation, incarnation.toString());
    }

    // Term, role and members.

    void loadLog() {
        last_appended = log_impl.lastAppended();
        commit_index = log_impl.commitIndex();
        raft_state.reload();
    }

    void saveTermAndVote() {
        writableLog().saveTermAndVote(currentTerm(), votedFor());
    }

    /** Adopts the server's configuration, and the leader whose heartbeats it receives. */
    void updateCluster() {
        Configuration newest = host().configuration();
        boolean changed = newest != null && !newest.equals(configuration);
        if (newest != null && changed) {
            setConfiguration(newest);
        }
        UUID leader = host().leader();
        Address next = leader == null ? null : address(leader);
        if (!Objects.equals(next, raft_state.leader()) || (changed && role != Role.Leader)) {
            raft_state.setLeader(null);
            raft_state.setLeader(next);
        }
    }

    private void setConfiguration(Configuration newest) {
        configuration = newest;
        addresses.clear();
        newest.members().forEach(member -> addresses.put(member.incarnation(), Addresses.of(member)));
        voters = newest.voters().stream().map(Member::id).toList();
        voterNames = newest.voters().stream()
                .map(voter -> voter.incarnation().equals(host().self())
                        ? voter.id()
                        : Addresses.name(voter.incarnation(), voter.id()))
                .toList();
        internal_state.setMembers(voters);
        computeMajority();
        view = View.create(local_addr, 0, addresses.values());
        if (role == Role.Leader) {
            impl.init(); // counts the acknowledgements again, without those of a removed voter
        }
    }

    boolean isVoter() {
        return configuration != null && configuration.isVoter(host().self());
    }

    /** The original decides by name whether this server is a learner, and cannot be given another follower. */
    @Override
    protected RAFT changeRole(Role next) {
        boolean leads = next == Role.Leader;
        if (leads != (role == Role.Leader)) {
            impl.destroy();
            firstIndexOfTerm = last_appended + 1;
            lastSent.clear();
            impl = leads ? new Leader(this) : new HardenedFollower(this);
            impl.init();
        }
        role = leads ? Role.Leader : isVoter() ? Role.Follower : Role.Learner;
        return this;
    }

    // Replication.

    /** Appends as the leader. {@link RaftLink} drops the multicast that the original sends before it has appended. */
    void propose(List<Entry> proposals) {
        long expected = last_appended + proposals.size();
        List<Request> requests = new ArrayList<>(proposals.size());
        for (Entry e : proposals) {
            requests.add(new DownRequest(null, e.payload(), 0, e.payload().length, e.internal(), null, false));
        }
        process(requests);
        ((DurableRequests) request_table).checkCreated();
        if (last_appended != expected) { // it only logs the failure of a request
            throw new IllegalStateException("jgroups-raft appended up to " + last_appended + " instead of " + expected);
        }
    }

    void replicate(UUID to, long prevIndex, List<Entry> entries) {
        long last = prevIndex + entries.size();
        int resends = num_resends;
        writableLog().setLoaded(entries);
        resend(address(to), prevIndex + 1, last);
        writableLog().setLoaded(List.of());
        if (entries.isEmpty() || prevIndex >= lastSent.getOrDefault(to, 0L)) {
            num_resends = resends;
        }
        lastSent.merge(to, last, Math::max);
    }

    /** Appends as a follower. A configuration takes effect now; the original waits until it is committed. */
    @Override
    protected boolean append(long index, LogEntries entries) {
        boolean appended = super.append(index, entries);
        if (appended) {
            host().onAppended(StoredEntry.unwrap(entries));
        }
        return appended;
    }

    /** Leaves out the entries of earlier terms, which must not be committed by counting replicas (paper, 5.4.2). */
    @Override
    protected void createRequestTable() {
        long first = Math.max(firstIndexOfTerm, commit_index + 1);
        request_table = new DurableRequests(first);
        for (long index = first; index <= last_appended; index++) {
            request_table.create(index, raft_id, null, this::majority);
        }
        countedOwnIndex = 0;
    }

    /** Counts the leader's own durable entries, and commits all that a majority has. */
    void commitReplicated() {
        long durable = host().storage().durableIndex();
        if (durable > countedOwnIndex && isVoter()) {
            countedOwnIndex = durable;
            request_table.add(durable, raft_id, this::majority);
        }
        commitTo(((DurableRequests) request_table).lastOnMajority());
    }

    void commitTo(long index) {
        if (index > commit_index) {
            commitLogTo(index, false);
        }
    }

    /** Leaves the entries to {@link #apply}, in bounded steps, so that a long backlog does not delay heartbeats. */
    @Override
    protected long applyCommits(long index, boolean serializeResponse) {
        if (request_table instanceof DurableRequests requests) {
            requests.removeUpTo(index);
        }
        return index;
    }

    void apply(Entry entry, Consumer<Entry> target) {
        queues.begin(entry, target);
        writableLog().setLoaded(List.of(entry));
        try {
            applyCommit(entry.index(), false);
        } catch (Exception e) {
            throw new IllegalStateException("jgroups-raft did not apply entry " + entry.index(), e);
        }
        writableLog().setLoaded(List.of());
        queues.end();
    }

    /** The node writes and transfers snapshots as streams. The original builds each in one array. */
    @Override
    protected void snapshotIfNeeded(int appendedBytes) {}

    // The channel. It starts no thread here, and its address and views are not used.

    @Override
    public String getName() {
        return "RAFT";
    }

    @Override
    public void start() {}

    @Override
    public void handleView(View ignored) {}

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals")
    public <T extends Protocol> T setAddress(Address ignored) {
        return super.setAddress(local_addr);
    }

    // Applications and JMX.

    @Override
    public synchronized void roleChanged(io.raftqueue.Role to) {
        if (to == io.raftqueue.Role.SHUTDOWN) {
            shutDown = true;
        }
        super.roleChanged(to);
    }

    @Override
    @ManagedAttribute(description = "The current leader, if one is known")
    public @Nullable Address leader() {
        return shutDown && !isRaftThread() ? null : super.leader();
    }

    @Override
    @ManagedAttribute(description = "The current role")
    public String role() {
        return (shutDown ? Role.Follower : role).name();
    }

    @Override
    public List<String> members() {
        return isRaftThread() ? voterNames : voters;
    }

    @Override
    public Log log() {
        Log readOnly = readOnlyLog;
        return readOnly == null || isRaftThread() ? log_impl : readOnly;
    }

    @Override
    public long logSizeInBytes() {
        return log().sizeInBytes();
    }

    @Override
    public boolean logUseFsync() {
        return log().useFsync();
    }

    @Override
    public void logEntries(ObjLongConsumer<LogEntry> function) {
        log().forEach(function);
    }

    /** Does nothing, like the original once the state is loaded. The node loads it when it starts. */
    @Override
    public void initStateMachineFromLog() {}

    @Override
    public void handleUpRequest(Message message, RaftHeader header) {
        requireRaftThread();
        super.handleUpRequest(message, header);
    }

    @Override
    public RAFT synchronous(boolean ignored) {
        throw new UnsupportedOperationException("synchronous cannot be changed: the node's Raft thread runs RAFT");
    }

    @Override
    protected void sendAppendEntriesMessage(Address member, CommitTable.Entry progress) {
        throw new UnsupportedOperationException("flushCommitTable is not supported: a timer resends missing entries");
    }
}
