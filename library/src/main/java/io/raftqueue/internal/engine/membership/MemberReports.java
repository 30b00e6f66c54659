package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.net.PeerMessage.Damaged;
import io.raftqueue.internal.engine.net.PeerMessage.MemberReport;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Tells the other members this node's format level, applied index and capacity. Owned by the Raft thread. */
final class MemberReports {
    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final UUID self;
    private final Consensus consensus;
    private final Peers peers;
    private final Membership.Replica replica;
    private boolean sent;
    private long sentAt;
    private long indexSentToLeader;

    MemberReports(UUID self, Consensus consensus, Peers peers, Membership.Replica replica) {
        this.self = self;
        this.consensus = consensus;
        this.peers = peers;
        this.replica = replica;
    }

    MemberReport current() {
        return new MemberReport(CommandCodec.LEVEL, replica.appliedIndex(), replica.heapBytes(), replica.diskSpace());
    }

    /** Reports to all members at each interval. A learner also reports any progress to the leader, which awaits it. */
    void tick(long now) {
        Configuration configuration = consensus.configuration();
        UUID leader = consensus.leader(); // a learner's configuration may not contain the leader yet
        boolean due = !sent || now - sentAt >= INTERVAL_NANOS;
        boolean progressed = consensus.role() == RaftRole.LEARNER && replica.appliedIndex() != indexSentToLeader;
        if (due && configuration != null && replica.isDamaged()) {
            configuration.members().stream()
                    .filter(member -> !member.incarnation().equals(self))
                    .forEach(member -> peers.send(member.incarnation(), member, new Damaged()));
        }
        if ((due || progressed) && leader != null && !leader.equals(self)) {
            indexSentToLeader = replica.appliedIndex();
            peers.send(leader, current());
        }
        if (due) {
            sent = true;
            sentAt = now;
            for (Member member : configuration == null ? List.<Member>of() : configuration.members()) {
                if (!member.incarnation().equals(self) && !member.incarnation().equals(leader)) {
                    peers.send(member.incarnation(), member, current());
                }
            }
        }
    }
}
