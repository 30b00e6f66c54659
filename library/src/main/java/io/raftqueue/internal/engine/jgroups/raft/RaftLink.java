package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.Transport;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftHost;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import java.io.DataInput;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.annotations.MBean;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;
import org.jgroups.stack.Protocol;
import org.jgroups.util.Bits;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.MessageBatch;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * The protocol below {@code ELECTION} and {@code RAFT}. It marshals their messages as {@link RaftMessage}s, which travel
 * through the rest of the stack as payloads. So they carry a cluster ID, a stack's encryption covers them, which it
 * does not do for headers, and no {@code ObjectMessage} is read from the network. Public for JMX.
 *
 * <p>A vote of {@code ELECTION} names the voter's last entry, and the candidate compares the logs. Only the JGroups
 * transport has a message for that. In the format of the direct transport, which older releases read, a vote is
 * only granted or refused, so there the voter compares the logs before {@code ELECTION} sees the request.
 */
@MBean(description = "Marshals the messages of jgroups-raft")
public final class RaftLink extends Protocol {

    private final HardenedRaft raft;
    private final short electionId;
    private final Transport transport;

    // Confined to the Raft thread.
    private boolean transfer;
    private RaftMessage.@Nullable VoteRequest sentRequest;
    private @Nullable AppendResult result;

    RaftLink(HardenedRaft raft, HardenedElection election, Transport transport) {
        this.raft = raft;
        this.electionId = election.getId();
        this.transport = transport;
    }

    /** Sets whether the next vote request is for a leadership transfer, which jgroups-raft does not know. */
    void setTransfer(boolean isTransfer) {
        transfer = isTransfer;
    }

    @Override
    public @Nullable Object down(Message message) {
        RaftHeader header = raftHeader(message);
        if (header == null) {
            return down_prot.down(message);
        }
        if (!raft.isRaftThread()) {
            throw new UnsupportedOperationException("only the node's Raft thread sends the messages of jgroups-raft");
        }
        try {
            marshal(message, header);
        } catch (IOException | ClassNotFoundException e) {
            throw new IllegalStateException("this version of jgroups-raft has another format for " + header, e);
        }
        return null;
    }

    private void marshal(Message message, RaftHeader header) throws IOException, ClassNotFoundException {
        RaftHost host = raft.host();
        long term = header.currTerm();
        Address to = message.getDest();
        if (header instanceof VoteRequest) {
            broadcastVoteRequest(term);
        } else if (header instanceof VoteResponse && to.equals(raft.getAddress())) {
            deliver(host.self(), electionId, header);
        } else if (header instanceof VoteResponse) {
            host.send(Addresses.incarnation(to), toVote(header));
        } else if (header instanceof AppendEntriesResponse) {
            result = Util.readStreamable(AppendResult::new, fields(header));
        } else if (to != null && message.getObject() instanceof LogEntries entries) {
            // Multicasts and bare commit messages end here: each follower has its own window, and gets heartbeats.
            DataInput fields = fields(header);
            Util.readAddress(fields); // the leader
            Bits.readLongCompressed(fields); // the first entry's term
            long prevIndex = Bits.readLongCompressed(fields);
            long prevTerm = Bits.readLongCompressed(fields);
            long commitIndex = Bits.readLongCompressed(fields);
            host.send(
                    Addresses.incarnation(to),
                    new RaftMessage.AppendRequest(
                            term, prevIndex, prevTerm, commitIndex, host.clusterTime(), StoredEntry.unwrap(entries)));
        }
    }

    private RaftMessage toVote(RaftHeader header) throws IOException {
        if (transport == Transport.DIRECT) {
            return new RaftMessage.VoteResponse(header.currTerm(), true);
        }
        DataInput fields = fields(header);
        long lastTerm = Bits.readLongCompressed(fields);
        long lastIndex = Bits.readLongCompressed(fields);
        return new RaftMessage.VoteWithLog(header.currTerm(), lastIndex, lastTerm);
    }

    /** Returns the fields after the term. Headers have no getters. */
    private static DataInput fields(RaftHeader header) throws IOException {
        var out = new ByteArrayDataOutputStream(header.serializedSize());
        header.writeTo(out);
        var in = new ByteArrayDataInputStream(out.buffer(), 0, out.position());
        Bits.readLongCompressed(in);
        return in;
    }

    private void broadcastVoteRequest(long term) {
        RaftHost host = raft.host();
        long last = raft.lastAppended();
        var request = new RaftMessage.VoteRequest(term, last, host.storage().termAt(last), transfer);
        sentRequest = request;
        for (Member voter : Objects.requireNonNull(host.configuration()).voters()) {
            if (!voter.incarnation().equals(host.self())) {
                host.send(voter.incarnation(), request);
            }
        }
        deliver(host.self(), request);
    }

    void deliver(UUID from, RaftMessage.VoteRequest request) {
        deliver(from, electionId, new VoteRequest(request.term()));
    }

    void deliver(UUID from, RaftMessage.VoteWithLog vote) {
        deliver(from, electionId, new VoteResponse(vote.term(), vote.lastTerm(), vote.lastIndex()));
    }

    /** A granted vote says that the voter's log ends at or before the entry in the request, so that bound stands for it. */
    void deliver(UUID from, RaftMessage.VoteResponse granted) {
        RaftMessage.VoteRequest request = Objects.requireNonNull(sentRequest);
        deliver(from, new RaftMessage.VoteWithLog(granted.term(), request.lastIndex(), request.lastTerm()));
    }

    void deliver(UUID from, AppendResult response) {
        deliver(from, raft.getId(), new AppendEntriesResponse(raft.currentTerm(), response));
    }

    /**
     * Returns the follower's response instead of sending it, because an acknowledgement has to wait for the fsync.
     * Returns null if a protocol in between dropped either message.
     */
    @Nullable
    AppendResult deliver(UUID from, RaftMessage.AppendRequest request) {
        Address leader = raft.address(from);
        List<Entry> entries = request.entries();
        long firstTerm = entries.isEmpty() ? request.term() : entries.get(0).term();
        var header = new AppendEntriesRequest(
                leader, request.term(), request.prevIndex(), request.prevTerm(), firstTerm, request.commitIndex());
        result = null;
        up_prot.up(new ObjectMessage(raft.getAddress(), StoredEntry.wrap(entries))
                .setSrc(leader)
                .putHeader(raft.getId(), header));
        return result;
    }

    private void deliver(UUID from, short protocol, RaftHeader header) {
        up_prot.up(
                new EmptyMessage(raft.getAddress()).setSrc(raft.address(from)).putHeader(protocol, header));
    }

    /** Drops the messages of stock jgroups-raft nodes in the same group, which belong to another cluster. */
    @Override
    public @Nullable Object up(Message message) {
        return raftHeader(message) == null ? up_prot.up(message) : null;
    }

    @Override
    public void up(MessageBatch batch) {
        for (Iterator<Message> messages = batch.iterator(); messages.hasNext(); ) {
            if (raftHeader(messages.next()) != null) {
                messages.remove();
            }
        }
        if (!batch.isEmpty()) {
            up_prot.up(batch);
        }
    }

    private @Nullable RaftHeader raftHeader(Message message) {
        RaftHeader header = message.getHeader(raft.getId());
        return header != null ? header : message.getHeader(electionId);
    }
}
