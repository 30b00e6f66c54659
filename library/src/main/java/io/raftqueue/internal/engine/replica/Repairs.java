package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.BodyCopies;
import io.raftqueue.internal.engine.log.BodyRepair;
import io.raftqueue.internal.engine.log.DamageSurvey;
import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.LogVerifier;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.BodyRequest;
import io.raftqueue.internal.engine.net.PeerMessage.BodyResponse;
import io.raftqueue.internal.model.command.DeliveryCommand.PassTime;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs this member's missing bodies, and supplies those of other members. An attempt
 *
 * <ol>
 *   <li>verifies the damaged files again, because the fault may have passed;
 *   <li>writes a snapshot, which drops the messages that have left their queues;
 *   <li>finds out which bodies are unreadable, and asks each other member in turn for those;
 *   <li>copies the others out of the damaged files, if they fit. No take waits for that.
 * </ol>
 *
 * The log deletes the damaged files and clears its record by itself. Owned by the Raft thread.
 */
final class Repairs {
    private static final Logger LOG = LoggerFactory.getLogger(Repairs.class);
    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long MAX_RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(160);
    private static final long RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RECHECK_STEP_BYTES = 4 << 20;

    /** After an I/O error, attempts only verify until their pause has grown to this, which takes 7 s. */
    private static final long LASTING_ERROR_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

    private record Request(UUID member, long id, List<MessageRange> wanted, long sentAt) {}

    private final Environment env;
    private final SegmentedLog log;
    private final BodyRepair disk;
    private final Consensus consensus;
    private final Membership membership;
    private final CurrentState state;
    private final SnapshotSchedule snapshots;
    private final OwnCommand noOp;
    private final LongSupplier sampledTime;
    /** The members whose request is being read. */
    private final Set<UUID> served = ConcurrentHashMap.newKeySet();
    /** The members that the current attempt has not asked yet. */
    private final ArrayDeque<UUID> suppliers = new ArrayDeque<>();
    /** The missing bodies for which the current source has not looked yet. */
    private List<MessageRange> remaining = List.of();

    private @Nullable Request request;
    private long responseNanos = RESPONSE_NANOS;
    private long nextRequestId;
    private long readableBytes;
    private boolean attempting;
    /** An attempt starts over if the fault seems to have passed, but only once, because reads may also fail at random. */
    private boolean restarted;

    private long endedAt;
    private long pauseNanos;
    private int damagedFiles;
    private boolean surveyed;
    private boolean loggedFailure;

    /** @param firstRequestId higher than all that earlier starts of this node used */
    Repairs(
            Environment env,
            Consensus consensus,
            Membership membership,
            CurrentState state,
            SnapshotSchedule snapshots,
            OwnCommand noOp,
            LongSupplier sampledTime,
            long firstRequestId) {
        this.env = env;
        this.log = env.log();
        this.disk = log.repair();
        this.consensus = consensus;
        this.membership = membership;
        this.state = state;
        this.snapshots = snapshots;
        this.noOp = noOp;
        this.sampledTime = sampledTime;
        this.nextRequestId = firstRequestId;
    }

    /** Tells the log whether a read of a damaged body may wait for a repair. */
    void noteSuppliers() {
        log.damage().setRepairable(membership.damage().mayBeSupplied());
    }

    void tick(long now) {
        noteSuppliers();
        LogDamage.Status damage = log.damage().status();
        boolean needed = damage.exists() || log.damage().isSnapshotDamaged();
        if (!needed || damage.files() > damagedFiles || (surveyed && !damage.surveyed())) {
            pauseNanos = 0;
            responseNanos = RESPONSE_NANOS;
            loggedFailure = false;
        }
        damagedFiles = damage.files();
        surveyed = damage.surveyed();
        if (request != null && now - request.sentAt() >= responseNanos) {
            request = null;
            askNextSupplier();
        }
        // Fetching discarded bodies would take the space of the snapshot for which they were discarded. No snapshot
        // comes if this member has caught up from the log after all, or leads.
        boolean awaitsTransfer =
                damage.discardedBefore() > 0 && !state.isUpToDate() && consensus.role() != RaftRole.LEADER;
        if (needed && !attempting && !awaitsTransfer && (pauseNanos == 0 || now - endedAt >= pauseNanos)) {
            attempting = true;
            recheck(disk.recheck());
        }
    }

    private void recheck(LogVerifier pass) {
        inBackground(() -> pass.verify(RECHECK_STEP_BYTES), bytes -> {
            if (!pass.isComplete()) {
                recheck(pass);
            } else if (pass.hasMetIoError() && pauseNanos < LASTING_ERROR_PAUSE_NANOS) {
                end("reads fail");
            } else {
                inBackground(() -> disk.needsSnapshot(log.disk()), this::takeSnapshot);
            }
        });
    }

    private void takeSnapshot(boolean needed) {
        long now = sampledTime.getAsLong();
        // A snapshot of a later entry disturbs no reader of the damaged one. But a leader cannot
        // commit that entry while its majority waits for the snapshot.
        boolean needsEntry = log.damage().isSnapshotDamaged() && state.get().appliedIndex() == log.snapshotIndex();
        boolean cannotCommit = needsEntry && noOp.hasFailed();
        if (needsEntry && noOp.isDone()) {
            noOp.submit(new PassTime("any"), now);
        }
        suppliers.clear();
        membership.damage().suppliers().stream()
                .map(Member::incarnation)
                .filter(member -> membership.health().isUp(member, now))
                .forEach(suppliers::add);
        // They come last, because one that has failed silently still counts as connected.
        membership.damage().leavingSuppliers().forEach(member -> suppliers.add(member.incarnation()));
        Runnable next = () -> inBackground(() -> new DamageSurvey(log), this::survey);
        if (needed) {
            var unused = (cannotCommit ? snapshots.rewrite() : snapshots.take())
                    .whenComplete((done, failure) -> env.raftThread().accept(next));
        } else {
            next.run();
        }
    }

    private void survey(DamageSurvey survey) {
        inBackground(survey::step, complete -> {
            if (complete) {
                readableBytes = survey.readableBytes();
                askNextSupplier();
            } else {
                survey(survey);
            }
        });
    }

    private void askNextSupplier() {
        List<MessageRange> unreadable = log.damage().status().unreadable();
        UUID supplier = suppliers.poll();
        if (!unreadable.isEmpty() && supplier != null) {
            ask(supplier, unreadable);
        } else if (log.damage().isSnapshotDamaged() && pauseNanos < LASTING_ERROR_PAUSE_NANOS) {
            // The next one will locate the readable bodies, unless only a cache has their locations.
            end("its snapshot cannot be replaced yet");
        } else {
            inBackground(() -> disk.toCopy(readableBytes, log.disk()), this::copyIntact);
        }
    }

    private void copyIntact(List<MessageRange> wanted) {
        if (wanted.isEmpty()) {
            end(log.damage().status().bodies() == 0 ? null : "no other member has supplied them");
        } else {
            inBackground(() -> BodyCopies.after(wanted, disk.copyIntact(BodyRepair.firstOf(wanted))), this::copyIntact);
        }
    }

    private void ask(UUID supplier, List<MessageRange> wanted) {
        remaining = wanted;
        if (wanted.isEmpty()) {
            askNextSupplier();
            return;
        }
        var next = new Request(supplier, nextRequestId++, BodyRepair.firstOf(wanted), sampledTime.getAsLong());
        request = next;
        membership.send(supplier, new BodyRequest(next.id(), BodyCopies.encodeRequest(next.wanted())));
    }

    void onResponse(UUID from, BodyResponse response) {
        Request answered = request;
        if (answered == null
                || answered.id() != response.requestId()
                || !answered.member().equals(from)) {
            responseNanos = Math.min(MAX_RESPONSE_NANOS, 2 * responseNanos); // a late response means a slow link
            return;
        }
        request = null;
        List<MessageRange> wanted = remaining;

        inBackground(
                () -> {
                    BodyCopies copies = BodyCopies.decode(response.copies());
                    disk.store(answered.wanted(), copies);
                    return copies.covered() > 0 ? BodyCopies.after(wanted, copies.covered()) : List.<MessageRange>of();
                },
                rest -> inBackground(() -> !rest.isEmpty() && log.damage().isFirstReadable(rest.get(0)), readable -> {
                    if (readable && !restarted) {
                        restarted = true;
                        recheck(disk.recheck());
                    } else {
                        ask(from, rest);
                    }
                }));
    }

    /** Runs a step of the current attempt, and continues on the Raft thread. A failure ends the attempt. */
    private <T> void inBackground(Supplier<T> step, Consumer<T> next) {
        env.background().execute(() -> {
            Runnable continuation = () -> end("the node ran out of memory, or its log has failed");
            try {
                T result = step.get();
                continuation = () -> next.accept(result);
            } catch (NoSpaceException full) {
                continuation = () -> end(full.getMessage());
            } finally {
                env.raftThread().accept(continuation);
            }
        });
    }

    /** @param failure why bodies are still missing, or null if none is */
    private void end(@Nullable String failure) {
        attempting = false;
        restarted = false;
        remaining = List.of();
        endedAt = sampledTime.getAsLong();
        pauseNanos = Math.min(MAX_PAUSE_NANOS, Math.max(MIN_PAUSE_NANOS, 2 * pauseNanos));
        if (failure != null && pauseNanos == MAX_PAUSE_NANOS && !loggedFailure) {
            loggedFailure = true;
            LOG.error(
                    "{} still lacks {} messages of its damaged files: {}. It keeps trying; see \"Damaged files\" in"
                            + " server-launcher/docs/disaster-recovery.md",
                    env.self().name(),
                    log.damage().status().bodies(),
                    failure);
        }
    }

    /** Throws an IllegalArgumentException if this is a malformed message of a repair. Thread-safe. */
    static void check(PeerMessage message) {
        if (message instanceof BodyRequest request) {
            BodyCopies.decodeRequest(request.messages());
        } else if (message instanceof BodyResponse response) {
            BodyCopies.decode(response.copies());
        }
    }

    /** Answers a member, one request at a time. */
    void onRequest(UUID from, BodyRequest wanted) {
        if (!membership.isPeer(from) || !served.add(from)) {
            return;
        }
        // Only the bodies of applied entries can be found. After a restart, this lets the member's next attempt
        // succeed.
        consensus.recommit(log.committedIndex(), sampledTime.getAsLong());
        env.background().execute(() -> {
            try {
                var response = new BodyResponse(
                        wanted.requestId(),
                        disk.read(BodyCopies.decodeRequest(wanted.messages())).encode());
                env.raftThread().accept(() -> membership.send(from, response));
            } finally {
                served.remove(from);
            }
        });
    }
}
