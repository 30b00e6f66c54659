package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse.Status;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Carries out joins and removals on the leader, one server at a time (Raft thesis, 4.1). A new node is contacted, added
 * as a learner, and promoted to voter when it has caught up. A member with a new disk is replaced. Each step starts
 * from the latest configuration, so a new leader can continue at any point. With the {@code voters} option,
 * {@link VoterChanges} decides on promotions. Owned by the Raft thread.
 */
final class MembershipChanges {
    /** The limit with the {@code voters} option. Without it, every member votes. */
    private static final int MAX_MEMBERS_WITH_STANDBYS = 16;
    /** The maximum number of concurrent requests. Further requesters must retry. */
    static final int MAX_TASKS = 256;

    /** A joining node retries within this time. */
    private static final long JOIN_RETRY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long HELLO_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long HELLO_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** A connection may report the format level after the response to a Hello. The promotion checks it again. */
    private static final long LEVEL_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** A new leader has to wait this long to know which members are up. */
    private static final long FIRST_CONTACT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** Sends responses to the requester, which may be this node. */
    interface Responder {
        void send(UUID requester, String raftAddress, AdminResponse response);
    }

    private record Verdict(Status outcome, String text) {}

    private final LocalNode self;
    private final Consensus consensus;
    private final ObjLongConsumer<String> hello;
    private final Responder responder;
    private final Reachability reachability;
    private final Peers peers;
    private final FormatLevels formats;
    private final MemberHeaps heaps;
    private final Predicate<Member> damaged;
    private final Voters voters;
    private final VoterChanges automatic;
    private final Map<MembershipTask.Key, MembershipTask> tasks = new LinkedHashMap<>();
    /**
     * The outcomes of cancelled joins, and of all removals. They may be resent if their response was lost or late, and
     * must not start again.
     */
    private final Map<MembershipTask.Key, Verdict> finished = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<MembershipTask.Key, Verdict> eldest) {
            return size() > MAX_TASKS;
        }
    };

    /** When non-voters were removed. Their own join may be between two retries. */
    private final Map<UUID, Long> removedAt = new HashMap<>();

    private final Map<UUID, CatchUp> learners = new HashMap<>();

    /**
     * @param hello sends a Hello to a Raft address, at the given time
     * @param damaged whether a member, which may be this node, lacks bodies
     */
    MembershipChanges(
            LocalNode self,
            Consensus consensus,
            ObjLongConsumer<String> hello,
            Responder responder,
            Reachability reachability,
            Peers peers,
            FormatLevels formats,
            MemberHeaps heaps,
            Predicate<Member> damaged,
            Voters voters,
            VoterChanges automatic) {
        this.self = self;
        this.consensus = consensus;
        this.hello = hello;
        this.responder = responder;
        this.reachability = reachability;
        this.peers = peers;
        this.formats = formats;
        this.heaps = heaps;
        this.damaged = damaged;
        this.voters = voters;
        this.automatic = automatic;
    }

    private boolean isLeader() {
        return consensus.role() == RaftRole.LEADER;
    }

    void onRequest(UUID requester, String replyTo, Admin request, long now) {
        MembershipTask.Key key = new MembershipTask.Key(requester, request.requestId());
        Verdict before = finished.get(key);
        if (before != null) {
            respond(new MembershipTask(key, replyTo, request, now), before);
        } else if (!isLeader() || (tasks.size() >= MAX_TASKS && !tasks.containsKey(key))) {
            responder.send(requester, replyTo, new AdminResponse(request.requestId(), Status.TRY_AGAIN, ""));
        } else if (!tasks.containsKey(key)) {
            MembershipTask task = new MembershipTask(key, replyTo, request, now);
            task.started = request.kind() == Admin.Kind.REMOVE && cancelJoins(request.id(), now);
            tasks.put(key, task);
            tick(now);
        }
    }

    /**
     * Cancels the joins of a node that is being removed. They run until it is a voter, and so would add it again.
     *
     * @return whether there were any
     */
    private boolean cancelJoins(String id, long now) {
        boolean any = false;
        for (MembershipTask task : List.copyOf(tasks.values())) {
            if (task.request.kind() == Admin.Kind.JOIN && task.request.id().equals(id)) {
                any = true;
                Verdict verdict = removedMeanwhile(id);
                tasks.remove(task.key);
                if (task.incarnation != null) {
                    removedAt.put(task.incarnation, now);
                }
                if (task.key.requestId() != MembershipRequests.SELF_JOIN_REQUEST_ID) {
                    finished.put(task.key, verdict);
                }
                respond(task, verdict);
            }
        }
        return any;
    }

    private static Verdict removedMeanwhile(String id) {
        return new Verdict(
                Status.JOIN_CANCELLED,
                id + " does not join: " + ReleasedPhrase.JOIN_CANCELLED + "; join it again if it should be a member");
    }

    void onHelloResponse(UUID incarnation, HelloResponse response, long now) {
        for (MembershipTask t : tasks.values()) {
            if (t.request.raftAddress().equals(response.probedAddress())) {
                t.incarnation = incarnation;
                t.helloResponse = response;
            }
        }
        tick(now);
    }

    /** Called when this node loses leadership. Tells all requesters to retry with the next leader. */
    void onLeadershipLost() {
        tasks.values().forEach(t -> respond(t, new Verdict(Status.TRY_AGAIN, "")));
        tasks.clear();
        learners.clear();
        automatic.onLeadershipLost();
    }

    void onReport(UUID member, long appliedIndex, long now) {
        if (consensus.serving() && !current().isVoter(member)) {
            catchUpOf(member, now).onReport(appliedIndex, now);
        }
    }

    /** A learner that disconnects may have died, so its progress no longer counts. */
    void onPeerLost(UUID peer) {
        learners.remove(peer);
    }

    private CatchUp catchUpOf(UUID learner, long now) {
        return learners.computeIfAbsent(
                learner, unused -> new CatchUp(consensus.options().electionTimeoutMin(), consensus.commitIndex(), now));
    }

    void tick(long now) {
        Configuration configuration = consensus.configuration();
        if (!consensus.serving() || configuration == null) {
            return;
        }
        for (MembershipTask task : List.copyOf(tasks.values())) {
            if (!consensus.serving()) {
                return; // a change that finds the disk full ends the leadership
            }
            Verdict verdict = task.request.kind() == Admin.Kind.JOIN ? join(task, now) : remove(task, now);
            if (verdict == null && now - task.deadline >= 0) {
                verdict = timeoutVerdict(task);
                tasks.remove(task.key);
            }
            if (verdict != null) {
                tasks.remove(task.key);
                if (task.request.kind() == Admin.Kind.REMOVE) {
                    finished.put(task.key, verdict);
                }
                respond(task, verdict);
            }
        }
        promote(now);
        if (voters.isEnabled() && consensus.serving()) {
            automatic.tick(now);
        }
    }

    boolean hasTasks() {
        return !tasks.isEmpty();
    }

    private void respond(MembershipTask task, Verdict verdict) {
        responder.send(
                task.key.requester(),
                task.replyTo,
                new AdminResponse(task.request.requestId(), verdict.outcome(), verdict.text()));
    }

    /** Returns the response at the deadline, or null if a change was started, because its outcome is unknown. */
    private @Nullable Verdict timeoutVerdict(MembershipTask task) {
        if (task.request.kind() == Admin.Kind.JOIN
                && task.incarnation != null
                && current().member(task.incarnation) != null) {
            return new Verdict(Status.CATCHING_UP, task.request.id() + " is still catching up");
        }
        // An earlier copy of the request may have started the removal, here or on the previous leader.
        boolean gone = task.request.kind() == Admin.Kind.REMOVE
                && current().members().stream().noneMatch(m -> m.id().equals(task.request.id()));
        if (task.started || gone) {
            return null;
        }
        return new Verdict(
                Status.CHANGE_IN_PROGRESS,
                "another membership " + ReleasedPhrase.CHANGE_IN_PROGRESS + "; nothing was changed, repeat it later");
    }

    private Configuration current() {
        return Objects.requireNonNull(consensus.configuration(), "a leader has a configuration");
    }

    private @Nullable Verdict join(MembershipTask task, long now) {
        Admin request = task.request;
        HelloResponse helloResponse = task.helloResponse;
        UUID incarnation = task.incarnation;
        if (helloResponse == null || incarnation == null) {
            return contact(task, now);
        }
        if (!helloResponse.id().equals(request.id())) {
            return conflict(
                    "the node at " + request.raftAddress() + " is " + helloResponse.id() + ", not " + request.id());
        }
        if (!helloResponse.raftAddress().equals(request.raftAddress())) {
            return conflict(request.id() + " responds at " + request.raftAddress() + ", but advertises "
                    + helloResponse.raftAddress() + " as its address: join it by that address");
        }
        removedAt.values().removeIf(at -> now - at >= JOIN_RETRY_NANOS);
        if (removedAt.containsKey(incarnation)) {
            return removedMeanwhile(request.id());
        }
        UUID cluster = current().clusterId();
        if (helloResponse.clusterId() != null && !helloResponse.clusterId().equals(cluster)) {
            return conflict(request.id() + " at " + request.raftAddress() + " belongs to cluster "
                    + ClusterId.shortId(helloResponse.clusterId()) + ", not to this one ("
                    + ClusterId.shortId(cluster) + "): its data directory holds that cluster's data");
        }
        Member known = current().member(incarnation);
        Member wanted = new Member(
                request.id(),
                incarnation,
                request.raftAddress(),
                helloResponse.httpAddress(),
                known != null && known.voter());
        Verdict inUse = checkNotInUse(wanted, known != null, helloResponse.clusterId() == null, now);
        if (inUse != null) {
            return inUse;
        }
        if (!wanted.voter()) {
            String tooSmall = heaps.objection(wanted, current());
            if (tooSmall != null) {
                return conflict(tooSmall);
            }
            int level = peers.formatLevelAt(request.raftAddress());
            if (level == 0 && now - task.since < LEVEL_WAIT_NANOS && now - task.deadline < 0) {
                return null;
            }
            if (level > 0 && level < formats.required()) {
                return conflict(request.id() + " runs an older release, which reads format level " + level
                        + ", but this cluster's log has level " + formats.required()
                        + ": start it with the release that the members run");
            }
        }
        if (!wanted.equals(known)) {
            Configuration next = withoutReplaced(wanted, known != null).with(wanted);
            int limit = voters.isEnabled() ? MAX_MEMBERS_WITH_STANDBYS : VoterPolicy.MAX_VOTERS;
            return next.members().size() > Math.max(limit, current().members().size())
                    ? tooManyMembers(limit, now)
                    : change(task, next, false, now);
        }
        if (automatic.standsBy(incarnation)) {
            return new Verdict(Status.CATCHING_UP, request.id() + " is a standby");
        }
        return wanted.voter() && consensus.configurationCommitted() ? new Verdict(Status.DONE, "") : null;
    }

    /** A quick rollout can fill the cluster with killed instances. Their successors must retry until those are removed. */
    private Verdict tooManyMembers(int limit, long now) {
        String text = "the cluster has " + limit + " members, which is the maximum";
        if (!voters.isEnabled()) {
            return conflict(text);
        }
        return current().members().stream().anyMatch(m -> !voters.isListed(m) && !reachability.isReachable(m, now))
                ? new Verdict(
                        Status.CHANGE_IN_PROGRESS,
                        text + ", but a " + ReleasedPhrase.CHANGE_IN_PROGRESS
                                + ": an unreachable member is removed after a minute")
                : conflict(text + ": let further instances connect as clients");
    }

    private @Nullable Verdict contact(MembershipTask task, long now) {
        boolean member = current().members().stream()
                .anyMatch(m -> m.id().equals(task.request.id())
                        && m.voter()
                        && m.raftAddress().equals(task.request.raftAddress()));
        if (now - task.since >= HELLO_LIMIT_NANOS || now - task.deadline >= 0) {
            // Not earlier: the node may have been restarted with the right transport since the last connection.
            String otherTransport = peers.transportConflict(task.request.raftAddress());
            if (otherTransport != null) {
                return conflict(otherTransport);
            }
            if (member) {
                return new Verdict(Status.DONE, "");
            }
            String noResponse = "no RaftQueue node responds at " + task.request.raftAddress();
            for (Member m : current().members()) {
                if (m.id().equals(task.request.id()) && !m.raftAddress().equals(task.request.raftAddress())) {
                    return conflict(noResponse + ", and " + m.id() + " is a member at " + m.raftAddress()
                            + ": give that address, or start it at the new one first");
                }
            }
            return new Verdict(
                    Status.UNREACHABLE,
                    noResponse + "; nothing was changed: start it, or check that this is its Raft address ("
                            + NodeOption.RAFT_ADDRESS + ")");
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
     *
     * @param empty whether the node has never been in a cluster, so that it cannot be a member that was replaced
     */
    private @Nullable Verdict checkNotInUse(Member wanted, boolean moved, boolean empty, long now) {
        for (Member m : current().members()) {
            if (m.incarnation().equals(wanted.incarnation())) {
                continue;
            }
            boolean sameAddress = m.raftAddress().equals(wanted.raftAddress());
            if (m.id().equals(wanted.id()) && !sameAddress) {
                if (empty && automatic.isSilent(m)) {
                    continue;
                }
                if (voters.isEnabled() && !reachability.isReachable(m, now)) {
                    return conflict(wanted.id() + " is a member at " + m.raftAddress() + ", with another directory: "
                            + (empty
                                    ? "this node replaces it once it has not responded for a minute"
                                    : "to replace it, start this node with an empty directory"));
                }
                return conflict(wanted.id() + " is a member at " + m.raftAddress()
                        + (reachability.isReachable(m, now)
                                ? ", and runs there: give the node at " + wanted.raftAddress()
                                        + " another id and an empty directory"
                                : ", and is unreachable there: if it moved to " + wanted.raftAddress()
                                        + ", start it with its own directory; if that is lost, remove " + wanted.id()
                                        + " first; if this is another node, give it another id"));
            }
            if (!m.id().equals(wanted.id()) && sameAddress && !moved && !hasLeftItsAddress(m)) {
                return conflict(wanted.raftAddress() + " is the address of member " + m.id());
            }
        }
        return null;
    }

    /**
     * Whether a new node may replace the member at its address. Platforms reuse addresses, so a closed voter would otherwise
     * lock out the very node that should take its vote.
     */
    private boolean hasLeftItsAddress(Member member) {
        return automatic.isSilent(member) && !voters.isListed(member);
    }

    /**
     * Returns the configuration without members of the same name or address but a different disk, which are being replaced.
     * This is one step with adding the new learner, so that the cluster always knows the node, even if the leader fails.
     */
    private Configuration withoutReplaced(Member wanted, boolean moved) {
        Configuration next = current();
        for (Member m : current().members()) {
            boolean displaced = !moved && m.raftAddress().equals(wanted.raftAddress());
            if ((m.id().equals(wanted.id()) || displaced) && !m.incarnation().equals(wanted.incarnation())) {
                next = next.without(m.incarnation());
            }
        }
        return next;
    }

    private @Nullable Verdict remove(MembershipTask task, long now) {
        Member target = current().members().stream()
                .filter(m -> m.id().equals(task.request.id()))
                .findFirst()
                .orElse(null);
        if (target == null) {
            if (!consensus.configurationCommitted()) {
                return null;
            }
            return task.started
                    ? new Verdict(Status.DONE, "")
                    : new Verdict(Status.UNKNOWN_MEMBER, "no member is called " + task.request.id());
        }
        if (current().without(target.incarnation()).voters().isEmpty()) {
            return conflict(
                    target.id() + " is the only voter, and has the only copy of all messages: join another node first");
        }
        if (voters.reports.targetOf(target.incarnation()) > 0 && isReachable(target, now)) {
            return conflict(target.id()
                    + " is running with the voters option, so it would join again by itself: stop it first");
        }
        String objection = task.request.force() ? null : objectionToRemoving(target, now);
        if (objection != null) { // a repair or a snapshot may end it soon
            return now - task.deadline < 0 ? null : conflict(objection);
        }
        if (target.incarnation().equals(self.incarnation())) {
            reachability.transferLeadership(
                    any -> true, now); // the request is sent again to the next leader, which removes this one
            return null;
        }
        if (!target.voter()) {
            removedAt.put(target.incarnation(), now);
        }
        return change(task, current().without(target.incarnation()), task.request.force(), now);
    }

    private @Nullable String objectionToRemoving(Member target, long now) {
        if (mayHaveOnlyIntactCopy(target, now)) {
            return target.id()
                    + " may have the only intact copy of some messages, because every other voter has damaged"
                    + " files, lags or is unreachable: wait until one of them is up and repaired, or force the removal and"
                    + " risk losing those messages";
        }
        List<Member> stalled = stalledVotersNeededWithout(target, now);
        if (stalled.isEmpty()) {
            return null;
        }
        String cause = stalled.stream().anyMatch(voter -> isReachable(voter, now))
                ? "where no entries are being stored: free disk space there, or let it catch up first"
                : "which cannot be reached: bring members back first";
        String names = stalled.stream().map(Member::id).collect(Collectors.joining(", "));
        return "without " + target.id() + ", the majority would need " + names + ", " + cause;
    }

    /** Returns the voters that respond but store nothing, if the others would be no majority after this removal. */
    private List<Member> stalledVotersNeededWithout(Member target, long now) {
        Configuration next = current().without(target.incarnation());
        // The consensus module may count any other voter as live, even one whose connection has just broken.
        long timeoutMillis = consensus.options().electionTimeoutMin().toMillis();
        List<Member> silent = followersThat(
                follower -> follower.millisSinceContact() < 0 || follower.millisSinceContact() > timeoutMillis, now);
        Map<Boolean, List<Member>> byStoring = next.voters().stream()
                .filter(voter -> !silent.contains(voter))
                .collect(Collectors.partitioningBy(voter -> isReachable(voter, now)
                        && consensus.hasStoredInTerm(voter.incarnation())
                        && consensus.nanosSinceStored(voter.incarnation(), now) < VoterPolicy.UNRESPONSIVE_NANOS));
        boolean needed =
                target.voter() && byStoring.getOrDefault(true, List.of()).size() < next.majority();
        return needed ? byStoring.getOrDefault(false, List.of()) : List.of();
    }

    /** The target's own damage does not matter: it may be repaired by now, or concern other messages. */
    private boolean mayHaveOnlyIntactCopy(Member target, long now) {
        List<Member> lagging = followersThat(follower -> follower.match() < consensus.commitIndex(), now);
        return target.voter()
                && !reachability.hasTimedOut(target, now)
                && current().without(target.incarnation()).voters().stream()
                        .noneMatch(
                                other -> !damaged.test(other) && isReachable(other, now) && !lagging.contains(other));
    }

    private List<Member> followersThat(Predicate<FollowerStatus> condition, long now) {
        return consensus.followers(now).stream()
                .filter(condition)
                .map(FollowerStatus::member)
                .toList();
    }

    private boolean isReachable(Member member, long now) {
        return member.incarnation().equals(self.incarnation()) || reachability.isReachable(member, now);
    }

    private @Nullable Verdict change(MembershipTask task, Configuration next, boolean force, long now) {
        long before = consensus.configurationIndex();
        Verdict rejection = change(next, force, now - task.since < FIRST_CONTACT_NANOS && now - task.deadline < 0, now);
        task.started |= consensus.configurationIndex() != before;
        return rejection;
    }

    /** Changes the configuration. Returns the rejection, or null if the change was started or has to be retried. */
    private @Nullable Verdict change(Configuration next, boolean force, boolean early, long now) {
        try {
            consensus.changeConfiguration(next, force, now);
            return null;
        } catch (ConfigurationRejectedException e) {
            return switch (e.reason()) {
                case NOT_LEADER, NOT_YET_SERVING, CHANGE_RUNNING, NOT_CAUGHT_UP, DISK_FULL -> null;
                case WOULD_LOSE_MAJORITY -> early ? null : conflict(e.getMessage());
                case NOT_SINGLE_STEP, INVALID -> conflict(e.getMessage());
            };
        }
    }

    /** Promotes the learners that have caught up, can read the log and can hold the state, one at a time. */
    private void promote(long now) {
        learners.keySet()
                .removeIf(id -> current().member(id) == null || current().isVoter(id));
        for (FollowerStatus f : consensus.followers(now)) {
            if (!consensus.serving()) {
                return; // a promotion that finds the disk full ends the leadership
            }
            Member m = f.member();
            if (!m.voter()
                    && catchUpOf(m.incarnation(), now).advance(f, consensus.commitIndex(), now)
                    && formats.lastKnown(m) >= formats.required()
                    && heaps.objection(m, current()) == null) {
                if (voters.isEnabled()) {
                    automatic.onCaughtUp(m.incarnation(), now);
                } else if (consensus.configurationCommitted()) {
                    change(current().with(m.asVoter()), false, true, now);
                }
            }
        }
    }

    private static Verdict conflict(@Nullable String text) {
        return new Verdict(Status.CONFLICT, text == null ? "refused" : text);
    }
}
