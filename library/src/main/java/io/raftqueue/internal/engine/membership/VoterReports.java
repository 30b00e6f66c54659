package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import io.raftqueue.internal.engine.net.PeerMessage.VoterReport;
import io.raftqueue.internal.model.command.Feature;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges each member's {@code voters} option, and whether it is closing. Every member tracks all others, because it may
 * become the leader after one has gone. A member without the option only answers reports. The lack of a report proves
 * nothing: a new member sends none until it has received the configuration. Owned by the Raft thread.
 */
final class VoterReports {
    private static final VoterReport NO_OPTION = new VoterReport(0, false);

    private final UUID self;
    private final Peers peers;
    private final FormatLevels formats;
    private final Map<UUID, VoterReport> others = new HashMap<>();
    private VoterReport own;
    private boolean sent;
    private long sentAt;

    VoterReports(UUID self, int target, Peers peers, FormatLevels formats) {
        this.self = self;
        this.peers = peers;
        this.formats = formats;
        this.own = new VoterReport(target, false);
    }

    void beginClosing() {
        own = new VoterReport(own.target(), true);
        sent = false;
    }

    void onReport(UUID member, VoterReport report) {
        others.put(member, report);
        if (own.target() == 0 && report.target() > 0) {
            peers.send(member, own);
        }
    }

    void tick(Configuration members, long now) {
        others.keySet().removeIf(id -> members.member(id) == null);
        if (own.target() == 0 || (sent && now - sentAt < MemberReports.INTERVAL_NANOS)) {
            return;
        }
        sent = true;
        sentAt = now;
        for (Member member : members.without(self).members()) {
            peers.send(member.incarnation(), member, own);
        }
    }

    /** Returns null while it is not known whether the member has the option. */
    private @Nullable VoterReport reportOf(UUID member) {
        if (member.equals(self)) {
            return own;
        }
        return formats.lacks(member, Feature.MEMBER_STATES) ? NO_OPTION : others.get(member);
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
