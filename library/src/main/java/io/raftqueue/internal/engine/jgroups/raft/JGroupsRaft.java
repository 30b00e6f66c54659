package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.Transport;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.RaftEngine;
import io.raftqueue.internal.engine.consensus.RaftHost;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftStorage;
import io.raftqueue.internal.engine.consensus.TermSearch;
import io.raftqueue.internal.engine.log.SegmentedLog;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.Leader;
import org.jgroups.raft.util.CommitTable;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * The Raft engine of one node: three protocols for the top of its stack, and the calls by which its Raft thread
 * drives them. They also work without a channel, so simulations run them deterministically.
 */
public final class JGroupsRaft implements RaftEngine, RaftEngine.Factory {

    static {
        // Links the leader's code now. Otherwise that delays the first failover of a JVM.
        new Leader(new HardenedRaft("unused")).init();
    }

    private final HardenedRaft raft;
    private final HardenedElection election;
    private final RaftLink link;
    private final Transport transport;

    /**
     * @param name the node's ID
     * @param transport decides the format of votes
     */
    public JGroupsRaft(String name, Transport transport) {
        this.transport = transport;
        raft = LevelCheckingLog.usedBy(() -> new HardenedRaft(name));
        election = LevelCheckingLog.usedBy(() -> new HardenedElection(raft));
        link = new RaftLink(raft, election, transport);
        link.setUpProtocol(election);
        election.setDownProtocol(link).setUpProtocol(raft);
        raft.setDownProtocol(election);
    }

    /** Returns the protocols from bottom to top. */
    public List<Protocol> protocols() {
        return List.of(link, election, raft);
    }

    public NodeRaft protocol() {
        return raft;
    }

    /** Returns the state machine for a channel whose stack has the {@link #protocols}. */
    public ReplicatedQueues attach(JChannel channel, HostNode node, SegmentedLog log, Path directory) {
        Addresses.printAsIds();
        raft.attach(node, log, directory);
        return new ReplicatedQueues(channel, raft);
    }

    @Override
    public RaftEngine create(RaftHost host) {
        raft.bind(host);
        return this;
    }

    @Override
    public void onLogLoaded() {
        raft.enter();
        raft.loadLog();
    }

    @Override
    public void onClusterChanged() {
        raft.enter();
        raft.updateCluster();
    }

    @Override
    public void enterTerm(long term, @Nullable UUID vote) {
        raft.enter();
        raft.currentTerm(term);
        if (vote != null) {
            raft.votedFor(raft.address(vote));
        }
        raft.saveTermAndVote();
    }

    @Override
    public void requestVotes(boolean transfer) {
        raft.enter();
        link.setTransfer(transfer);
        election.startRound(Objects.requireNonNull(raft.host().configuration()));
    }

    @Override
    public boolean onVoteRequest(UUID from, RaftMessage.VoteRequest request) {
        raft.enter();
        long before = raft.currentTerm();
        if (transport == Transport.JGROUPS || raft.host().isUpToDate(request)) {
            link.deliver(from, request);
        } else { // a direct vote does not name the voter's last entry, so the candidate cannot compare the logs
            enterTerm(Math.max(before, request.term()), null);
            raft.host().send(from, new RaftMessage.VoteResponse(raft.currentTerm(), false));
        }
        if (raft.currentTerm() > before) {
            raft.host().onNewTerm();
        }
        return request.term() == raft.currentTerm() && raft.address(from).equals(raft.votedFor());
    }

    @Override
    public void onVote(UUID from, RaftMessage response) {
        raft.enter();
        if (response instanceof RaftMessage.VoteWithLog vote) {
            link.deliver(from, vote);
        } else if (response instanceof RaftMessage.VoteResponse vote && vote.granted()) {
            link.deliver(from, vote);
        }
    }

    @Override
    public boolean append(List<Entry> proposals) {
        raft.enter();
        try {
            raft.propose(proposals);
            return true;
        } catch (WritableLog.DiskFullException full) {
            return false;
        }
    }

    @Override
    public void replicate(UUID to, long prevIndex, long prevTerm, List<Entry> entries) {
        raft.enter();
        raft.replicate(to, prevIndex, entries);
    }

    @Override
    public long onAppend(UUID from, RaftMessage.AppendRequest request) {
        raft.enter();
        AppendResult result;
        try {
            result = link.deliver(from, request);
        } catch (WritableLog.DiskFullException full) {
            return request.prevIndex();
        }
        if (result != null && result.success()) {
            return result.index();
        }
        if (result != null) {
            raft.host().send(from, toRejection(request, result));
        }
        return REJECTED;
    }

    /** The leader's term stands for a missing entry, since no entry of that term can conflict with its log. */
    private RaftMessage.AppendRejected toRejection(RaftMessage.AppendRequest request, AppendResult result) {
        long term = request.term();
        if (result.nonMatchingTerm() == 0) {
            return new RaftMessage.AppendRejected(term, request.prevIndex(), result.index(), term);
        }
        // Skips the terms that the leader cannot have, or it would probe for each of their entries.
        RaftStorage storage = raft.host().storage();
        long hint = TermSearch.lastAtMost(storage, result.index() - 1, request.prevTerm(), raft.commitIndex());
        return new RaftMessage.AppendRejected(term, request.prevIndex(), hint, Math.max(0, storage.termAt(hint)));
    }

    @Override
    public long onRejected(UUID from, RaftMessage.AppendRejected rejection) {
        raft.enter();
        CommitTable.Entry follower = raft.commitTable().get(raft.address(from));
        if (follower == null) {
            return rejection.hintIndex(); // a removed member, which is still sent its removal
        }
        long matched = follower.matchIndex();
        long hint = Math.max(matched, Math.min(rejection.hintIndex(), raft.lastAppended()));
        link.deliver(
                from,
                rejection.hintTerm() == rejection.term()
                        ? new AppendResult(AppendResult.Result.FAIL_ENTRY_NOT_FOUND, hint)
                        : new AppendResult(
                                AppendResult.Result.FAIL_CONFLICTING_PREV_TERM, hint + 1, rejection.hintTerm()));
        follower.matchIndex(matched); // the original takes the hint for a match
        return follower.nextIndex() - 1;
    }

    /** Delivers one response for all that a follower has acknowledged since the last call. */
    @Override
    public void commitReplicated() {
        raft.enter();
        raft.commitTable().forEach((address, follower) -> {
            UUID from = Addresses.incarnation(address);
            long durable = raft.host().acknowledged(from);
            if (durable > follower.matchIndex()) {
                link.deliver(from, new AppendResult(AppendResult.Result.OK, durable));
            }
        });
        raft.commitReplicated();
    }

    @Override
    public void commitTo(long index) {
        raft.enter();
        raft.commitTo(index);
    }

    @Override
    public void apply(Entry entry, Consumer<Entry> stateMachine) {
        raft.enter();
        raft.apply(entry, stateMachine);
    }
}
