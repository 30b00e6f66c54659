package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import io.raftqueue.internal.engine.net.PeerMessage.LeaderReport;
import io.raftqueue.internal.model.spi.VoterStatus;
import io.raftqueue.internal.model.spi.VoterStatus.Change;
import io.raftqueue.internal.model.spi.VoterStatus.Duty;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Every member's part in the {@code voters} option. From the leader's reports it learns who stands by, why the membership
 * changed, and when this member may close. {@link VoterChanges} is the leader's part. Owned by the Raft thread.
 */
public final class Voters {
    /** Leaves time for the rest of the shutdown within the 30 s that Kubernetes allows by default. */
    private static final long HANDOVER_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** A member that has no vote to hand over waits only for the leader to learn that it closes. */
    private static final long ANNOUNCEMENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Any leader has replaced a dead voter by then, so one that remains is unreachable only from this member. */
    private static final long REPLACEMENT_NANOS = TimeUnit.SECONDS.toNanos(90);

    private static final int MAX_CHANGES = 20;

    final VoterReports reports;
    final MembershipProblems problems;

    private final LocalNode self;
    private final int target;
    private final Set<String> listed;
    private final Consensus consensus;
    private final SegmentedLog log;
    private final Reachability reachability;
    private final Consumer<Change> onChange;

    /** The reports of changes that this member has not seen committed, by their index. */
    private final TreeMap<Long, LeaderReport> announced = new TreeMap<>();

    private final ArrayDeque<Change> changes = new ArrayDeque<>();
    private List<String> standbys = List.of();

    /** The leader's last report, until this member has committed the configuration that it describes. */
    private @Nullable LeaderReport pending;

    private boolean confirmed;
    private @Nullable Long firstReportedReadyAt;

    /** Whether the leader has reported that this closing member has no handover to wait for. */
    private boolean released;

    private @Nullable Long closingSince;

    Voters(
            LocalNode self,
            Consensus consensus,
            SegmentedLog log,
            Peers peers,
            FormatLevels formats,
            Reachability reachability,
            Consumer<Change> onChange) {
        this.self = self;
        this.target = self.voters();
        this.listed = self.listed();
        this.consensus = consensus;
        this.log = log;
        this.reachability = reachability;
        this.onChange = onChange;
        this.reports = new VoterReports(self.incarnation(), target, peers, formats);
        this.problems = new MembershipProblems(self);
    }

    boolean isEnabled() {
        return target > 0;
    }

    int target() {
        return target;
    }

    boolean isListed(Member member) {
        return listed.contains(member.id());
    }

    void onLeaderReport(LeaderReport report) {
        pending = report;
        if (!report.change().isEmpty()
                && (changes.isEmpty() || report.index() > changes.getLast().index())) {
            announced.put(report.index(), report);
            if (announced.size() > MAX_CHANGES) {
                announced.pollFirstEntry();
            }
        }
    }

    void tick(long now) {
        Configuration members = consensus.configuration();
        if (members == null) {
            return;
        }
        if (isEnabled()) {
            consensus.forgetSilentLeader(now);
        }
        reports.tick(members, now);
        LeaderReport report = pending;
        if (report != null && report.index() <= consensus.commitIndex()) {
            pending = null;
            confirmed |= isEnabled() && report.ready() && !awaitsReplacement(members, now);
            released = report.released();
            standbys = report.standbys();
        }
        confirmed &= members.member(self.incarnation()) != null;
        while (!announced.isEmpty() && announced.firstKey() <= consensus.commitIndex()) {
            record(announced.pollFirstEntry().getValue());
        }
    }

    /** A leader of release 0.7.0 reports a standby as ready beside a dead voter, so the standby checks for one itself. */
    private boolean awaitsReplacement(Configuration members, long now) {
        if (firstReportedReadyAt == null) {
            firstReportedReadyAt = now;
        }
        return now - firstReportedReadyAt < REPLACEMENT_NANOS
                && !members.isVoter(self.incarnation())
                && members.voters().stream()
                        .anyMatch(voter -> !isListed(voter) && !reachability.isReachable(voter, now));
    }

    private void record(LeaderReport report) {
        long term = log.termAt(report.index());
        if (term == report.term() || term == -1) { // otherwise a later leader has replaced the entry
            var change = new Change(report.index(), Instant.ofEpochMilli(report.changeMillis()), report.change());
            changes.add(change);
            if (changes.size() > MAX_CHANGES) {
                changes.remove();
            }
            onChange.accept(change);
        }
    }

    /**
     * Whether this member may be ready without a vote: since it started or last joined, it has been a voter, or a leader
     * has confirmed that it could be promoted, and that no voter is waiting to be replaced.
     */
    public boolean mayStandBy() {
        return confirmed;
    }

    /** Announces this member's shutdown, so that the leader gives its vote to a standby. May be repeated. */
    public void beginClosing(long now) {
        if (isEnabled() && closingSince == null) {
            closingSince = now;
            reports.beginClosing();
        }
    }

    /**
     * Whether this closing member should keep running, because the leader may still give its vote to a standby. It does not
     * wait if it is listed, or if the leader lacks the option. A voter waits even without a majority if the missing votes
     * may be those of successors that paused during their promotion, and cannot elect a leader without it.
     */
    public boolean isHandingOver(long now) {
        Long since = closingSince;
        Member me = consensus.member(self.incarnation());
        if (since == null || me == null || isListed(me) || released) {
            return false;
        }
        boolean awaitsSuccessor = (me.voter() || !consensus.configurationCommitted()) && mayHaveSuccessor();
        if (now - since >= (awaitsSuccessor ? HANDOVER_NANOS : ANNOUNCEMENT_NANOS)) {
            return false;
        }
        UUID leader = consensus.leader();
        return leader == null
                ? (awaitsSuccessor && mayRegainMajority(now)) || status(now).toleratedFailures() >= 0
                : reports.optionOf(leader) != Option.UNSET;
    }

    private boolean mayHaveSuccessor() {
        Configuration members = Objects.requireNonNull(consensus.configuration(), "a member has a configuration");
        return members.members().size() > Math.min(target, members.voters().size())
                && !members.members().stream().map(Member::incarnation).allMatch(reports::isClosing);
    }

    /** A missing voter may only be paused, unless it has announced its shutdown, or has been silent since this member started. */
    private boolean mayRegainMajority(long now) {
        Configuration members = Objects.requireNonNull(consensus.configuration(), "a member has a configuration");
        long mayRun = members.voters().stream()
                .filter(voter -> describe(voter, now).live()
                        || (reachability.hasHeardFrom(voter, now) && !reports.isClosing(voter.incarnation())))
                .count();
        return mayRun >= members.majority();
    }

    /** Whether this member is unlisted and votes, so that the majority still counts it after it has closed. */
    public boolean isUnlistedVoter() {
        Member me = consensus.member(self.incarnation());
        return isEnabled() && me != null && me.voter() && !isListed(me);
    }

    public VoterStatus status(long now) {
        Configuration configuration = consensus.configuration();
        List<VoterStatus.Member> members = configuration == null
                ? List.of()
                : configuration.members().stream().map(m -> describe(m, now)).toList();
        return new VoterStatus(target, members, List.copyOf(changes), problems.current());
    }

    private VoterStatus.Member describe(Member member, long now) {
        UUID id = member.incarnation();
        return new VoterStatus.Member(
                member.id(),
                member.voter() ? Duty.VOTER : standbys.contains(member.id()) ? Duty.STANDBY : Duty.CATCHING_UP,
                id.equals(self.incarnation()) || reachability.isReachable(member, now),
                reports.isClosing(id) || reachability.hasAnnouncedShutdown(id));
    }
}
