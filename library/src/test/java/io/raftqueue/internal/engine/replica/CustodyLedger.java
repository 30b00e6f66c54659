package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.disk.ReadFaults;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.SpaceReport;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Knows which member has which body on its disk, and checks that each keeps what it has stored. Even a damaged file must stay
 * until its bodies are elsewhere, so nothing but a wiped disk or the leader's permission explains a loss, the latter
 * under the conditions of "Making room for a snapshot" in design-storage.md and "Rejoining after damage" in
 * design-repair.md.
 */
final class CustodyLedger {
    /** A leader without a majority steps down after 2 s, also on a clock that is 10 % fast. */
    private static final long PROOF_OF_LEADERSHIP_NANOS = 1_800 * SimulatedNodes.MILLI;

    /** A damaged member repeats its notice every second. */
    private static final long NOTICE_NANOS = 1_500 * SimulatedNodes.MILLI;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private static final class Account {
        SimulatedDisk disk;
        long operations;
        DiskView view;

        /** The live bodies that it has stored, in entries that it knew to be committed. */
        final BitSet held = new BitSet();

        /** The bodies that a leader has allowed it to delete. */
        final BitSet permitted = new BitSet();

        /** The highest commit index that this log has known. */
        long known;

        /** That of its last run. */
        UUID incarnation;

        long upAt;
        long damagedAt = NEVER;
        long recordedAt;
        int flips;

        /** Whether a cache may have hidden the recorded damage at some time. */
        boolean hiddenByCache;

        /** Whether damage, a read error or a permission has ever given it a reason to record missing bodies. */
        boolean hadCause;

        /** How many bytes the damage of each file can have made unreadable. */
        final Map<String, Long> bytesAtStake = new HashMap<>();

        /** When it last received a notice of damage from each other member. */
        final Map<UUID, Long> notices = new HashMap<>();
    }

    private final SimulatedNodes nodes;
    private final LiveBodies live;
    private final Map<SimulatedMember, Account> accounts = new HashMap<>();

    /** The incarnations whose directory was wiped or replaced. */
    private final Set<UUID> lost = new HashSet<>();

    private final Set<SimulatedMember> replaced = new HashSet<>();

    /** When any member was last seen to lead. */
    private long ledAt = NEVER;

    CustodyLedger(SimulatedNodes nodes, LiveBodies live) {
        this.nodes = nodes;
        this.live = live;
    }

    private Account account(SimulatedMember m) {
        return accounts.computeIfAbsent(m, none -> new Account());
    }

    DiskView view(SimulatedMember m) {
        Account account = account(m);
        if (account.disk != m.disk || account.operations != m.disk.operations()) {
            DiskView before = account.view;
            account.disk = m.disk;
            account.operations = m.disk.operations();
            account.view = DiskView.of(m.disk);
            if (before != null) {
                compare(m, account, before, account.view);
            }
        }
        return account.view;
    }

    /** Called whenever the member has run. */
    void observe(SimulatedMember m) {
        Account account = account(m);
        DiskView view = view(m);
        if (!m.up) {
            return;
        }
        account.incarnation = m.incarnation();
        account.upAt = nodes.now;
        ledAt = m.leads() ? nodes.now : ledAt;
        // A follower applies committed entries before its own fsync, so a power cut can take some that it knew.
        account.known = Math.min(Math.max(account.known, m.compared), m.core.log.lastIndex());
        account.hiddenByCache |= view.recordsDamage() && isHiddenByCache(m, account);
        if (!view.recordsDamage()
                && !view.rejoining()
                && !m.hasQueuedWork()) { // it has used its permission, or declined it
            account.permitted.clear();
        }
        if (!DiskView.isReceivingSnapshot(m.disk)) { // an unfinished transfer may be deleted again
            BitSet added = (BitSet) live.markers().clone();
            added.and(view.present());
            added.andNot(account.held);
            for (int i = added.nextSetBit(0); i >= 0; i = added.nextSetBit(i + 1)) {
                account.held.set(i, live.isBinding(i, m.compared));
            }
        }
    }

    private void compare(SimulatedMember m, Account account, DiskView before, DiskView now) {
        account.held.andNot(live.ended());
        BitSet missing = (BitSet) account.held.clone();
        missing.andNot(now.present());
        account.held.andNot(missing);
        boolean replacesNewLog = before.rejoining() && before.hasDamage();
        if (missing.intersects(account.permitted)) {
            nodes.coverage.add(before.rejoining() ? CoverageEvent.OLD_LOG_DELETED_FOR_SPACE : CoverageEvent.ROOM_MADE);
            missing.andNot(account.permitted);
        }
        if (!missing.isEmpty() && !replacesNewLog) {
            nodes.reportViolation("custody: " + m.name + " no longer has the bodies " + missing
                    + ", which it had stored and still needs");
        }
        if (now.recordsDamage() && !before.recordsDamage()) {
            account.recordedAt = nodes.now;
            account.hiddenByCache = false;
            if (!account.hadCause) {
                nodes.reportViolation("health: " + m.name + " records damage, but nothing has touched its files");
            }
        } else if (before.recordsDamage() && !now.recordsDamage() && !now.rejoining()) {
            nodes.coverage.add(CoverageEvent.REPAIRED);
        }
        if (now.rejoining() && !before.rejoining()) {
            onRejoinBegun(m, account, before);
        } else if (before.rejoining() && !now.rejoining()) {
            nodes.coverage.add(CoverageEvent.REJOINED);
        }
        if (before.keepsOldLog() && !now.keepsOldLog()) {
            requireReplacementCommitted(m);
        }
    }

    private void onRejoinBegun(SimulatedMember m, Account account, DiskView before) {
        if (!before.hasDamage()) {
            nodes.reportViolation("deletion: " + m.name + " replaces a log that has no lasting damage");
        }
        if (ledAt - account.upAt < PROOF_OF_LEADERSHIP_NANOS) {
            nodes.reportViolation("deletion: " + m.name + " replaces its log, but no member has led without it");
        }
        forgetLog(m);
    }

    private void forgetLog(SimulatedMember m) {
        account(m).known = 0;
        replaced.add(m);
        lost.add(account(m).incarnation);
    }

    private void requireReplacementCommitted(SimulatedMember m) {
        for (Member member : nodes.committed.configuration.members()) {
            if (member.id().equals(m.name) && !member.incarnation().equals(m.incarnation())) {
                nodes.reportViolation(
                        "deletion: " + m.name + " deletes its old log before its replacement is committed");
            }
        }
    }

    /**
     * Flips bits, and flips them back unless the result is allowed. Returns whether they stay.
     *
     * <p>A flip that would restore a file is never allowed. The member may have confirmed the earlier damage and be
     * about to act on it, so the ledger must not forget it.
     */
    boolean tryDamage(SimulatedMember m, String file, int position, int mask, BooleanSupplier isAllowed) {
        Account account = account(m);
        DiskView before = view(m);
        long bytes = DiskView.bytesAtStake(m.disk, file, position);
        m.disk.flip(file, position, mask);
        account.view = DiskView.of(m.disk);
        boolean restores = !account.view.damagedFiles().containsAll(before.damagedFiles());
        if (!restores && isAllowed.getAsBoolean()) {
            account.bytesAtStake.merge(file, bytes, Long::sum);
            account.flips++;
            onDamaged(m);
            return true;
        }
        m.disk.flip(file, position, mask);
        account.view = before;
        return false;
    }

    /** Called after a fault has changed the member's files. */
    void onDamaged(SimulatedMember m) {
        Account account = account(m);
        account.disk = m.disk;
        account.operations = m.disk.operations();
        account.view = DiskView.of(m.disk);
        account.damagedAt = nodes.now;
        account.hadCause = true;
    }

    void onReadFault(SimulatedMember m) {
        account(m).hadCause = true;
    }

    void onWiped(SimulatedMember m) {
        forgetLog(m);
        accounts.remove(m);
    }

    void onSend(SimulatedMember leader, PeerMessage message) {
        if (!(message instanceof SpaceReport report && report.mayDelete())) {
            return;
        }
        if (view(leader).recordsDamage()) {
            nodes.reportViolation("deletion: " + leader.name + " permits one although it is damaged");
        }
    }

    void onReceive(SimulatedMember m, PeerMessage.Envelope envelope) {
        Account account = account(m);
        if (envelope.message() instanceof PeerMessage.Damaged && m.core.consensus.member(envelope.sender()) != null) {
            account.notices.put(envelope.sender(), nodes.now);
        } else if (envelope.message() instanceof SpaceReport report && report.mayDelete()) {
            boolean mayMakeRoom = report.bytes() > 0
                    && account.known < report.index()
                    && report.bytes() <= m.disk.usableBytes() + m.disk.used();
            if (mayMakeRoom || view(m).rejoining()) {
                account.permitted.or(keptElsewhere(m, envelope.sender()));
                account.hadCause = true;
            }
        }
    }

    /** Damage counts once its member has found it, and a fault may have come since the leader gave its permission. */
    private BitSet keptElsewhere(SimulatedMember m, UUID leader) {
        var kept = new BitSet();
        for (SimulatedMember other : nodes.members) {
            // A leader that is gone may have sent the permission before.
            if (other != m && (!other.retired || other.incarnation().equals(leader))) {
                DiskView view = view(other);
                boolean found = view.recordsDamage() && nodes.now - account(other).recordedAt > NOTICE_NANOS;
                kept.or(found ? view.clean() : view.present());
            }
        }
        return kept;
    }

    /** Whether this member knows that the other one, or it itself, is damaged. */
    boolean knowsOfDamage(SimulatedMember m, UUID other) {
        return other.equals(m.incarnation())
                ? view(m).recordsDamage()
                : account(m).notices.getOrDefault(other, NEVER) > Math.max(m.startedAt, nodes.now - NOTICE_NANOS);
    }

    /** Whether a notice of the other member's damage may still count with this one. */
    boolean hasHeardOfDamage(SimulatedMember m, UUID other) {
        return nodes.now - account(m).notices.getOrDefault(other, NEVER) < 4 * NOTICE_NANOS;
    }

    /** Returns the time since which the member has known of all its damage, or null if it does not. */
    @Nullable
    Long damageRecordedSince(SimulatedMember m) {
        Account account = account(m);
        boolean recorded = view(m).recordsDamage()
                && view(m).damagedFiles().size() == 1
                && account.damagedAt <= account.recordedAt;
        return recorded && !account.hiddenByCache ? account.recordedAt : null;
    }

    /**
     * Whether the member has surveyed its bodies in a run in which it may have cached some before the damage. If it has found an
     * unreadable one, only another flip can be hidden.
     */
    private static boolean isHiddenByCache(SimulatedMember m, Account account) {
        LogDamage.Status status = m.core.log.damage().status();
        return m.startedAt <= account.damagedAt
                && status.exists()
                && status.surveyed()
                && (status.unreadable().isEmpty() || account.flips > 1);
    }

    /** Whether the member exists, and has never lost its log. */
    boolean hasKeptFirstLog(SimulatedMember m) {
        return !m.retired && !replaced.contains(m);
    }

    /** Returns the size of the live bodies that the member knows of, and may be unable to read. */
    long uncleanBytes(SimulatedMember m) {
        BitSet clean = view(m).clean();
        long unclean = live.markers().stream()
                .filter(marker -> !clean.get(marker))
                .mapToLong(live::bytesOf)
                .sum();
        boolean onlyFlips =
                account(m).permitted.isEmpty() && !view(m).damagedFiles().isEmpty() && !nodes.oracle.hadReadFault(m);
        long atStake = view(m).damagedFiles().stream()
                .mapToLong(file -> account(m).bytesAtStake.getOrDefault(file, unclean))
                .sum();
        return onlyFlips ? Math.min(unclean, atStake) : unclean;
    }

    boolean isCaughtUp(SimulatedMember m) {
        return account(m).known >= nodes.committed.size();
    }

    /** Returns the member that has the directory of this incarnation, or null if that is gone permanently. */
    @Nullable
    SimulatedMember ownerOf(Member member) {
        for (SimulatedMember m : nodes.members) {
            if (m.core != null && m.incarnation().equals(member.incarnation())) {
                return m.retired || lost.contains(member.incarnation()) ? null : m;
            }
        }
        return null;
    }

    /** Returns the live bodies of which none of these members has a clean copy that it knows to be committed. */
    BitSet withoutCleanCopy(Collection<SimulatedMember> holders) {
        return withoutCopy(holders, m -> view(m).clean(), m -> account(m).known);
    }

    /** Like {@link #withoutCleanCopy}, but a copy does not count while the reads of its file keep failing. */
    BitSet withoutReadableCopy(Collection<SimulatedMember> holders) {
        return withoutCopy(holders, this::readable, m -> account(m).known);
    }

    private BitSet readable(SimulatedMember m) {
        BitSet bodies = (BitSet) view(m).clean().clone();
        ReadFaults faults = m.disk.readFaults();
        m.disk.durableFiles().stream()
                .filter(file -> file.name().endsWith(".seg"))
                .filter(file -> faults.keepsFailing(file.name()) || faults.keepsFailing(DiskView.indexOf(file.name())))
                .forEach(file -> bodies.andNot(file.markers()));
        return bodies;
    }

    /**
     * Whether a damaged leader that has not committed yet may need what no repair can fetch: an entry that it has not applied,
     * a body that such an entry removes or moves, or a body whose suppliers have forgotten in a restart that it is committed.
     */
    boolean leaderNeedsUnappliedCopy(Collection<SimulatedMember> members) {
        List<SimulatedMember> suppliers =
                members.stream().filter(m -> !m.retired).toList();
        for (SimulatedMember m : nodes.members) {
            if (m.leads()
                    && !m.paused
                    && m != nodes.servingLeader()
                    && view(m).hasDamage()
                    && !canCommitWithoutRepair(m)) {
                BitSet lacking = (BitSet) live.markers().clone();
                lacking.andNot(readable(m));
                boolean needsOnlyApplied =
                        !lacking.isEmpty() && lacking.stream().allMatch(i -> live.lastIndex(i) <= m.compared);
                return (m.compared < nodes.committed.size() && !needsOnlyApplied)
                        || lacking.intersects(withoutCopy(suppliers, this::readable, supplier -> supplier.compared));
            }
        }
        return false;
    }

    /** Whether a working majority lacks at most the entry that this leader has appended at its election. */
    private boolean canCommitWithoutRepair(SimulatedMember leader) {
        MemberLedger ledger = nodes.oracle.members;
        Configuration own = leader.core.consensus.configuration();
        long previous = leader.core.log.lastIndex() - 1;
        long term = leader.core.log.termAt(previous);
        long complete = ledger.owners(own.voters()).stream()
                .filter(m -> ledger.works(m) && ledger.areConnected(leader, m) && m.core.log.termAt(previous) == term)
                .count();
        boolean hasAppliedTheRest = leader.compared == previous && term != -1 && term < leader.core.consensus.term();
        return ledger.works(leader) && hasAppliedTheRest && complete >= own.majority();
    }

    private BitSet withoutCopy(
            Collection<SimulatedMember> holders,
            Function<SimulatedMember, BitSet> copies,
            ToLongFunction<SimulatedMember> commitIndex) {
        BitSet missing = (BitSet) live.markers().clone();
        for (SimulatedMember m : holders) {
            BitSet held = copies.apply(m);
            long known = commitIndex.applyAsLong(m);
            for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
                if (held.get(i) && live.lastIndex(i) <= known) {
                    missing.clear(i);
                }
            }
        }
        return missing;
    }
}
