package io.raftqueue.internal.membership;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.membership.VoterPolicy.Option;
import io.raftqueue.internal.net.PeerMessage.VoterReport;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges each member's {@code voters} option, and whether it is closing. Every member tracks all others, because it may
 * become the leader after one has gone. A member without the option sends nothing. Owned by the Raft thread.
 */
final class VoterReports {
    /** A member that is up for this long without a report does not have the option. */
    private static final long UNSET_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final VoterReport NO_OPTION = new VoterReport(0, false);

    private static final class Peer {
        /** Null while it is not known whether the member has the option. */
        @Nullable
        VoterReport report;

        /** The time of the last report, or when the member came up, whichever is later. */
        long since;

        boolean down;
    }

    private final UUID self;
    private final Peers peers;
    private final PeerHealth health;
    private final Map<UUID, Peer> others = new HashMap<>();
    private VoterReport own;
    private boolean sent;
    private long sentAt;

    VoterReports(UUID self, int target, Peers peers, PeerHealth health) {
        this.self = self;
        this.peers = peers;
        this.health = health;
        this.own = new VoterReport(target, false);
    }

    void beginClosing() {
        own = new VoterReport(own.target(), true);
        sent = false;
    }

    void onReport(UUID member, VoterReport report, long now) {
        Peer peer = peer(member, now);
        peer.report = report;
        peer.since = now;
        peer.down = !health.isUp(member, now);
    }

    private Peer peer(UUID member, long now) {
        return others.computeIfAbsent(member, unknown -> {
            var peer = new Peer();
            peer.since = now;
            return peer;
        });
    }

    void tick(Configuration members, long now) {
        boolean due = own.target() > 0 && (!sent || now - sentAt >= MemberReports.INTERVAL_NANOS);
        if (due) {
            sent = true;
            sentAt = now;
        }
        for (Member member : members.members()) {
            if (!member.incarnation().equals(self)) {
                age(peer(member.incarnation(), now), health.isUp(member.incarnation(), now), now);
                if (due) {
                    peers.send(member.incarnation(), member, own);
                }
            }
        }
        others.keySet().removeIf(id -> members.member(id) == null);
    }

    private static void age(Peer peer, boolean up, long now) {
        if (up && peer.down && now - peer.since > MemberReports.INTERVAL_NANOS && !NO_OPTION.equals(peer.report)) {
            peer.report = null; // it may have restarted without the option, which no report would say
            peer.since = now;
        } else if (up && now - peer.since >= UNSET_NANOS) {
            peer.report = NO_OPTION;
        }
        peer.down = !up;
    }

    private @Nullable VoterReport reportOf(UUID member) {
        Peer peer = others.get(member);
        return member.equals(self) ? own : peer == null ? null : peer.report;
    }

    /** Returns the member's target: 0 if it has none, and -1 if that is not known. */
    int targetOf(UUID member) {
        VoterReport report = reportOf(member);
        return report == null ? -1 : report.target();
    }

    Option optionOf(UUID member) {
        int target = targetOf(member);
        return target > 0 ? Option.SET : target == 0 ? Option.UNSET : Option.UNKNOWN;
    }

    boolean isClosing(UUID member) {
        VoterReport report = reportOf(member);
        return report != null && report.closing();
    }
}
