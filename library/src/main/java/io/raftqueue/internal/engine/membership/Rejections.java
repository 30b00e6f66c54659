package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Tells servers why this cluster rejects them. Otherwise they would only see a lack of responses. */
public final class Rejections {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Consensus consensus;
    private final Peers peers;
    private final LimitedWarnings warnings = new LimitedWarnings(5, LoggerFactory.getLogger(Rejections.class)::warn);
    private @Nullable UUID duplicate;
    private boolean duplicateNotified;
    private long duplicateNotifiedAt;

    Rejections(Consensus consensus, Peers peers) {
        this.consensus = consensus;
        this.peers = peers;
    }

    /** On the leader, notifies a server that it was removed while it was down. */
    void rejectIfRemoved(Envelope e) {
        Configuration configuration = consensus.configuration();
        if (consensus.role() == RaftRole.LEADER
                && configuration != null
                && configuration.member(e.sender()) == null
                && consensus.configurationCommitted()) {
            respond(
                    e,
                    AdminResponse.Status.UNKNOWN_MEMBER,
                    e.senderId() + " was removed from cluster " + ClusterId.shortId(configuration.clusterId())
                            + ", or was replaced: join it again, through another node, if it should be a " + "member");
        }
    }

    /**
     * Notifies a member that lacks entries it has acknowledged, so its directory is a stale copy. It may have lost
     * votes too.
     */
    public void rejectStaleCopy(Member member, long acknowledged) {
        peers.send(
                member.incarnation(),
                member,
                rejection(
                        AdminResponse.Status.CONFLICT,
                        "the directory of " + member.id()
                                + " was restored from an older copy: it acknowledged entries up to " + acknowledged
                                + " and lacks them; stop it, and start it with an empty directory"));
    }

    /** Notifies the second of two processes that run with copies of one data directory, at most once a second. */
    public void rejectDuplicateProcess(Envelope e, long now) {
        if (duplicateNotified && now - duplicateNotifiedAt < PAUSE_NANOS) {
            return;
        }
        String text = "another process runs with the data directory of " + e.senderId() + ", or a copy of it, beside "
                + "the one at " + e.senderAddress() + ": stop one of them; a new member needs an empty directory";
        if (!e.sender().equals(duplicate)) {
            duplicate = e.sender();
            warnings.add("the messages of a second process are ignored: " + text, now);
        }
        duplicateNotified = true;
        duplicateNotifiedAt = now;
        respond(e, AdminResponse.Status.CONFLICT, text);
    }

    private void respond(Envelope e, AdminResponse.Status outcome, String text) {
        peers.send(e.senderAddress(), e.sender(), rejection(outcome, text));
    }

    private static AdminResponse rejection(AdminResponse.Status outcome, String text) {
        return new AdminResponse(MembershipRequests.SELF_JOIN_REQUEST_ID, outcome, text);
    }
}
