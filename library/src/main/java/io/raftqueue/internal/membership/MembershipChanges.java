package io.raftqueue.internal.membership;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.ConfigurationRefusedException;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.FollowerStatus;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.net.PeerMessage.AdminAnswer;
import io.raftqueue.internal.net.PeerMessage.AdminAnswer.Outcome;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries out joins and removals on the leader, one server at a time (Raft thesis, 4.1). A new node is contacted, added
 * as a learner, and promoted to voter when it has caught up. A member with a new disk is replaced. Each step starts
 * from the latest configuration, so a new leader can continue at any point. Owned by the Raft thread.
 */
final class MembershipChanges {
    static final int MAX_MEMBERS = 7;
    /** The maximum number of concurrent requests. Further requesters must retry. */
    static final int MAX_TASKS = 256;
    /** A learner that lags by at most this many entries is promoted. */
    static final long PROMOTION_LAG = 200;

    /**
     * Part of the response to a join that a removal cancelled. The joining node, of any release, looks for this text
     * and stops retrying.
     */
    static final String REMOVED = "its removal was asked for after this join";

    /** A joining node retries within this time. */
    private static final long ASKS_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long HELLO_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long HELLO_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** A new leader has to wait this long to know which members are up. */
    private static final long FIRST_CONTACT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    private static final long PROMOTION_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Sends responses to the requester, which may be this node. */
    interface Answers {
        void send(UUID requester, String raftAddress, AdminAnswer answer);
    }

    private record Verdict(Outcome outcome, String text) {}

    private final LocalNode self;
    private final Consensus consensus;
    private final ObjLongConsumer<String> hello;
    private final Answers answers;
    private final Reach reach;
    private final Map<MembershipTask.Key, MembershipTask> tasks = new LinkedHashMap<>();
    /**
     * The outcomes of cancelled joins and completed removals. They may be resent if their response was lost, and must
     * not start again.
     */
    private final Map<MembershipTask.Key, Verdict> ended = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<MembershipTask.Key, Verdict> eldest) {
            return size() > MAX_TASKS;
        }
    };

    /** When non-voters were removed. Their own join may be between two retries. */
    private final Map<UUID, Long> removedAt = new HashMap<>();

    private long promotedAt;

    /**
     * @param hello sends a Hello to a Raft address, at the given time
     */
    MembershipChanges(
            LocalNode self, Consensus consensus, ObjLongConsumer<String> hello, Answers answers, Reach reach) {
        this.self = self;
        this.consensus = consensus;
        this.hello = hello;
        this.answers = answers;
        this.reach = reach;
    }

    private boolean leads() {
        return consensus.role() == RaftRole.LEADER;
    }

    void requested(UUID requester, String replyTo, Admin request, long now) {
        MembershipTask.Key key = new MembershipTask.Key(requester, request.requestId());
        Verdict before = ended.get(key);
        if (before != null) {
            answer(new MembershipTask(key, replyTo, request, now), before);
        } else if (!leads() || (tasks.size() >= MAX_TASKS && !tasks.containsKey(key))) {
            answers.send(requester, replyTo, new AdminAnswer(request.requestId(), Outcome.TRY_AGAIN, ""));
        } else if (!tasks.containsKey(key)) {
            MembershipTask task = new MembershipTask(key, replyTo, request, now);
            task.begun = request.kind() == Admin.Kind.REMOVE && endJoins(request.id(), now);
            tasks.put(key, task);
            tick(now);
        }
    }

    /**
     * Cancels the joins of a node that is being removed. They run until it is a voter, and so would add it again.
     *
     * @return whether there were any
     */
    private boolean endJoins(String id, long now) {
        boolean any = false;
        for (MembershipTask task : List.copyOf(tasks.values())) {
            if (task.request.kind() == Admin.Kind.JOIN && task.request.id().equals(id)) {
                any = true;
                Verdict verdict = removedMeanwhile(id);
                tasks.remove(task.key);
                if (task.incarnation != null) {
                    removedAt.put(task.incarnation, now);
                }
                if (task.key.requestId() != MembershipRequests.BY_NEWCOMER) {
                    ended.put(task.key, verdict);
                }
                answer(task, verdict);
            }
        }
        return any;
    }

    private static Verdict removedMeanwhile(String id) {
        return conflict(id + " does not join: " + REMOVED + "; join it again if it should be a member");
    }

    void heard(UUID incarnation, HelloAnswer answer, long now) {
        for (MembershipTask t : tasks.values()) {
            if (t.request.raftAddress().equals(answer.asked())) {
                t.incarnation = incarnation;
                t.heard = answer;
            }
        }
        tick(now);
    }

    /** Called when this node loses leadership. Tells all requesters to retry with the next leader. */
    void deposed() {
        tasks.values().forEach(t -> answer(t, new Verdict(Outcome.TRY_AGAIN, "")));
        tasks.clear();
    }

    void tick(long now) {
        Configuration configuration = consensus.configuration();
        if (!consensus.serving() || configuration == null) {
            return;
        }
        for (MembershipTask task : List.copyOf(tasks.values())) {
            Verdict verdict = task.request.kind() == Admin.Kind.JOIN ? join(task, now) : remove(task, now);
            if (verdict == null && now - task.deadline >= 0) {
                verdict = late(task);
                tasks.remove(task.key);
            }
            if (verdict != null) {
                tasks.remove(task.key);
                answer(task, verdict);
            }
        }
        promote(now);
    }

    private void answer(MembershipTask task, Verdict verdict) {
        answers.send(
                task.key.requester(),
                task.replyTo,
                new AdminAnswer(task.request.requestId(), verdict.outcome(), verdict.text()));
    }

    /** Returns the response at the deadline, or null if a change was started, because its outcome is unknown. */
    private @Nullable Verdict late(MembershipTask task) {
        if (task.request.kind() == Admin.Kind.JOIN
                && task.incarnation != null
                && current().member(task.incarnation) != null) {
            return new Verdict(Outcome.CATCHING_UP, task.request.id() + " is still catching up");
        }
        if (task.begun) {
            return null;
        }
        return new Verdict(
                Outcome.CONFLICT, "another membership change is still running; nothing was changed, repeat it later");
    }

    private Configuration current() {
        return Objects.requireNonNull(consensus.configuration(), "a leader has a configuration");
    }

    private @Nullable Verdict join(MembershipTask task, long now) {
        Admin asked = task.request;
        HelloAnswer heard = task.heard;
        UUID incarnation = task.incarnation;
        if (heard == null || incarnation == null) {
            return contact(task, now);
        }
        if (!heard.id().equals(asked.id())) {
            return conflict("the node at " + asked.raftAddress() + " is " + heard.id() + ", not " + asked.id());
        }
        if (!heard.raftAddress().equals(asked.raftAddress())) {
            return conflict(asked.id() + " responds at " + asked.raftAddress() + ", but advertises "
                    + heard.raftAddress() + " as its address: join it by that address");
        }
        removedAt.values().removeIf(at -> now - at >= ASKS_AGAIN_NANOS);
        if (removedAt.containsKey(incarnation)) {
            return removedMeanwhile(asked.id());
        }
        UUID cluster = current().clusterId();
        if (heard.clusterId() != null && !heard.clusterId().equals(cluster)) {
            return conflict(asked.id() + " at " + asked.raftAddress() + " belongs to cluster "
                    + ClusterIdentity.brief(heard.clusterId()) + ", not to this one ("
                    + ClusterIdentity.brief(cluster) + "): its data directory holds that cluster's data");
        }
        Member known = current().member(incarnation);
        Member wanted = new Member(
                asked.id(), incarnation, asked.raftAddress(), heard.httpAddress(), known != null && known.voter());
        Verdict taken = taken(wanted, known != null, now);
        if (taken != null) {
            return taken;
        }
        if (!wanted.equals(known)) {
            Configuration next = withoutName(wanted).with(wanted);
            return next.members().size() > MAX_MEMBERS
                    ? conflict("the cluster has " + MAX_MEMBERS + " members, which is the maximum")
                    : change(task, next, false, now);
        }
        return wanted.voter() && consensus.configurationCommitted() ? new Verdict(Outcome.DONE, "") : null;
    }

    private @Nullable Verdict contact(MembershipTask task, long now) {
        boolean member = current().members().stream()
                .anyMatch(m -> m.id().equals(task.request.id())
                        && m.voter()
                        && m.raftAddress().equals(task.request.raftAddress()));
        if (now - task.since >= HELLO_LIMIT_NANOS || now - task.deadline >= 0) {
            if (member) {
                return new Verdict(Outcome.DONE, "");
            }
            String silence = "no RaftQueue node responds at " + task.request.raftAddress();
            for (Member m : current().members()) {
                if (m.id().equals(task.request.id()) && !m.raftAddress().equals(task.request.raftAddress())) {
                    return conflict(silence + ", and " + m.id() + " is a member at " + m.raftAddress()
                            + ": give that address, or start it at the new one first");
                }
            }
            return new Verdict(
                    Outcome.UNREACHABLE,
                    silence + "; nothing was changed: start it, or check that this is its Raft address (-raddr)");
        }
        if (!task.contacted || now - task.contactedAt >= HELLO_PAUSE_NANOS) {
            task.contacted = true;
            task.contactedAt = now;
            hello.accept(task.request.raftAddress(), now);
        }
        return null;
    }

    /**
     * Rejects an address or id that another member has; returns null if both are free. If {@code moved}, the member
     * itself responded at the new address, so its former owner has moved too, or is down.
     */
    private @Nullable Verdict taken(Member wanted, boolean moved, long now) {
        for (Member m : current().members()) {
            if (m.incarnation().equals(wanted.incarnation())) {
                continue;
            }
            boolean sameAddress = m.raftAddress().equals(wanted.raftAddress());
            if (m.id().equals(wanted.id()) && !sameAddress) {
                return conflict(wanted.id() + " is a member at " + m.raftAddress()
                        + (reach.reaches(m, now)
                                ? ", and runs there: give the node at " + wanted.raftAddress()
                                        + " another id and an empty directory"
                                : ", and is unreachable there: if it moved to " + wanted.raftAddress()
                                        + ", start it with its own directory; if that is lost, remove " + wanted.id()
                                        + " first; if this is another node, give it another id"));
            }
            if (!m.id().equals(wanted.id()) && sameAddress && !moved) {
                return conflict(wanted.raftAddress() + " is the address of member " + m.id());
            }
        }
        return null;
    }

    /**
     * Returns the configuration without members of the same name but a different disk, which are being replaced. This
     * is one step with adding the new learner, so that the cluster always knows the node, even if the leader fails.
     */
    private Configuration withoutName(Member wanted) {
        Configuration next = current();
        for (Member m : current().members()) {
            if (m.id().equals(wanted.id()) && !m.incarnation().equals(wanted.incarnation())) {
                next = next.without(m.incarnation());
            }
        }
        return next;
    }

    private @Nullable Verdict remove(MembershipTask task, long now) {
        Member gone = current().members().stream()
                .filter(m -> m.id().equals(task.request.id()))
                .findFirst()
                .orElse(null);
        if (gone == null) {
            if (!consensus.configurationCommitted()) {
                return null;
            }
            Verdict done = new Verdict(Outcome.DONE, "");
            if (task.begun) {
                ended.put(task.key, done); // if this response is lost, the request is resent
            }
            return task.begun ? done : new Verdict(Outcome.UNKNOWN_MEMBER, "no member is called " + task.request.id());
        }
        if (current().without(gone.incarnation()).voters().isEmpty()) {
            return conflict(
                    gone.id() + " is the only voter, and has the only copy of all messages: join another node first");
        }
        if (gone.incarnation().equals(self.incarnation())) {
            reach.handOver(any -> true, now); // the request is sent again to the next leader, which removes this one
            return null;
        }
        if (!gone.voter()) {
            removedAt.put(gone.incarnation(), now);
        }
        return change(task, current().without(gone.incarnation()), task.request.force(), now);
    }

    private @Nullable Verdict change(MembershipTask task, Configuration next, boolean force, long now) {
        long before = consensus.configurationIndex();
        boolean early = now - task.since < FIRST_CONTACT_NANOS && now - task.deadline < 0;
        Verdict refused = change(next, force, early, now);
        task.begun |= consensus.configurationIndex() != before;
        return refused;
    }

    /** Changes the configuration. Returns the rejection, or null if the change was started or has to be retried. */
    private @Nullable Verdict change(Configuration next, boolean force, boolean early, long now) {
        try {
            consensus.changeConfiguration(next, force, now);
            return null;
        } catch (ConfigurationRefusedException e) {
            return switch (e.reason()) {
                case NOT_LEADER, NOT_YET_SERVING, CHANGE_RUNNING, NOT_CAUGHT_UP, NO_ROOM -> null;
                case WOULD_LOSE_MAJORITY -> early ? null : conflict(e.getMessage());
                case NOT_SINGLE_STEP, INVALID -> conflict(e.getMessage());
            };
        }
    }

    /** Promotes learners, one at a time. If the consensus module rejects an unresponsive one, the next is tried. */
    private void promote(long now) {
        if (now - promotedAt < PROMOTION_PAUSE_NANOS) {
            return;
        }
        for (FollowerStatus f : consensus.followers(now)) {
            Member m = f.member();
            if (consensus.configurationCommitted() && !m.voter() && f.match() > 0 && f.lag() <= PROMOTION_LAG) {
                promotedAt = now;
                change(
                        current().with(new Member(m.id(), m.incarnation(), m.raftAddress(), m.httpAddress(), true)),
                        false,
                        true,
                        now);
            }
        }
    }

    private static Verdict conflict(@Nullable String text) {
        return new Verdict(Outcome.CONFLICT, text == null ? "refused" : text);
    }
}
