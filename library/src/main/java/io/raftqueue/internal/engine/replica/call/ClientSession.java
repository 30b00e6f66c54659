package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.ErrorCause;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.membership.FormatLevels;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.replica.call.VersionGate.Decision;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * This member's session (Raft thesis, 6.3). It packs commands into numbered batches, and resends a batch, byte for
 * byte, until the local state has applied it. The state applies each serial once and in order, so a resend after a lost
 * message, a failover or a step-down is idempotent, and one caller's commands keep their order with many batches in
 * flight. A deadline fails only the caller's future, see {@link OpenCalls}.
 *
 * <p>Owned by the Raft thread.
 */
public final class ClientSession {
    /** The maximum number of batches in flight. The state retains the results of as many. */
    public static final int WINDOW = 8;
    /**
     * The limit for a batch of several commands; a larger command is sent alone. From 512 KiB on, an array is humongous for
     * G1 on a small heap: it takes a whole region, and may start a collection on every member.
     */
    static final int MAX_BATCH_BYTES = 500 << 10;

    static final int MAX_BATCH_COMMANDS = 2_048;

    /** Likewise for the messages that topics forward, whose work the bytes do not show. */
    static final int MAX_BATCH_COPIES = 10_000;

    private static final int MAX_COMMAND_BYTES = CommandCodec.MAX_BATCH_BYTES - CommandCodec.MAX_BATCH_OVERHEAD;
    /** One batch is resent after this time without a response, with exponential backoff. */
    private static final long RESEND_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Added for each byte in flight, because a busy network may carry only 10 MB a second. */
    private static final long NANOS_PER_BYTE = 100;

    private static final int MAX_BACKOFF_DOUBLINGS = 5;

    private static final int NONCE_BITS = 16;
    /** Completing this many callers costs less than handing them to another thread. Under load, batches outgrow it. */
    private static final int COMPLETE_INLINE = 32;

    /** Likewise for results with messages, each of whose callers may copy and encode megabytes of cached bodies. */
    private static final int COMPLETE_INLINE_FETCHES = 4;

    /** A worker that leases more than this prefetches, and handles one response while the next is written. */
    private static final int MAX_AWAITED_LEASE = 64;
    /** One send at a time is usually a trickle, whose leases must not wait for the next. */
    private static final int MIN_SENDERS = 2;

    /** A call that submits a command. */
    public static final class Submission extends OpenCall<Result> {
        private static final long serialVersionUID = 1L;
        /** The heap overhead of a message: its wrapper objects, and later its id in the result. */
        private static final long MESSAGE_OVERHEAD_BYTES = 100;

        /** The heap overhead of a call: this object, its command, its growth and its futures. */
        private static final long CALL_OVERHEAD_BYTES = 550;

        /** Cleared once it is encoded in a batch, because the objects may be many times larger than the bytes. */
        private transient @Nullable Command command;

        private final boolean stores;

        /** Whether this is the lease behind a worker's ack, which a quick worker repeats as soon as it is answered. */
        private boolean refillsWorker;

        /** See {@link Command#endsBatch}. */
        private final boolean endsBatch;

        /** The format level of the command. */
        final int level;

        /** See {@link CommandCodec#capability}. */
        final String capability;

        private transient Growth growth;

        /** See {@link VersionGate#namesLeases}. */
        final boolean namesLeases;

        /** Set by {@link VersionGate#tick}. */
        boolean blocksOthers;
        /** Whether this take or lease is held back, because its queue lacks bodies on this member. */
        public volatile boolean awaitsRepair;

        /** The gate of the session that queued this call. The stage change publishes it to other threads. */
        private transient @Nullable VersionGate gate;

        public Submission(
                Command command,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            this(command, Growth.NONE, caller, late, deadline, since);
        }

        public Submission(
                Command command,
                Growth growth,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            this(
                    command,
                    growth.diskBytes() > 0 && !AckWithResults.hasResults(command)
                            ? (int) growth.diskBytes()
                            : CommandCodec.encodedSize(command),
                    growth,
                    caller,
                    late,
                    deadline,
                    since);
        }

        private Submission(
                Command command,
                int size,
                Growth growth,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            // A full heap rejects sends first. Other commands help to free it, so OpenCalls has a reserve for them.
            super(
                    caller,
                    late,
                    size,
                    command.needsDiskSpace()
                            ? CALL_OVERHEAD_BYTES + size + growth.bytes() + MESSAGE_OVERHEAD_BYTES * command.bodies()
                            : 0,
                    true,
                    deadline,
                    since);
            this.command = command;
            this.stores = command.bodies() > 0;
            this.endsBatch = command.unwrap().endsBatch();
            this.level = command.level();
            this.capability = CommandCodec.capability(command);
            this.growth = growth;
            this.namesLeases = VersionGate.namesLeases(command);
        }

        @Override
        protected boolean hasBodies() {
            return stores;
        }

        @Override
        protected RuntimeException timedOutInQueue(ErrorCause cause, long now, String nodeState) {
            if (awaitsRepair) {
                return new OverloadedException(
                        "not applied: this node is repairing damaged files with messages of this queue, and was not done within "
                                + elapsed(now) + "; retry, or try another node (" + nodeState + ")");
            }
            return gate == null || gate.isSupported(this)
                    ? super.timedOutInQueue(cause, now, nodeState)
                    : VersionGate.rejection(this, nodeState);
        }

        public Command command() {
            return Objects.requireNonNull(command, "it is in a batch already");
        }

        public Growth growth() {
            return growth;
        }

        /** Replaces the command with one that asks for no more, and that every member supports. */
        public void restrictTo(Command restricted, Growth itsGrowth) {
            command = restricted;
            growth = itsGrowth;
        }
    }

    private static final class Batch {
        final long serial;
        final Forward message;
        final List<Submission> submissions;
        /** The heap bytes that the batch uses. */
        final long heap;
        /** The commands with messages; 0 for a large batch, which gains little from sharing an fsync. */
        final int sends;
        /** See {@link Submission#refillsWorker}. */
        final int refills;
        /** When it was first sent to the current leader. */
        long sentAt;

        Batch(Forward message, List<Submission> submissions) {
            this.serial = message.serial();
            this.message = message;
            this.submissions = submissions;
            long sum = 0;
            int stores = 0;
            int leases = 0;
            for (Submission call : submissions) {
                sum += call.heap;
                stores += call.stores ? 1 : 0;
                leases += call.refillsWorker ? 1 : 0;
            }
            this.heap = sum;
            boolean large = message.batch().length > MAX_BATCH_BYTES / 2 || stores > MAX_BATCH_COMMANDS / 2;
            this.sends = large ? 0 : stores;
            this.refills = leases;
        }
    }

    private final SessionHost host;
    private final HeapShare heap;
    private final Executor completions;
    private final UUID self;
    private final VersionGate gate;
    private final ArrayDeque<Submission> waiting = new ArrayDeque<>();
    private final ArrayDeque<Batch> inFlight = new ArrayDeque<>();
    private final BatchLinger linger = new BatchLinger();

    // Each has its own backoff, so that a slow handler does not end the wait for senders, or the reverse.
    private final GroupCommitDelay senders =
            new GroupCommitDelay(MIN_SENDERS, () -> countInFlight(batch -> batch.sends));
    private final GroupCommitDelay workers = new GroupCommitDelay(
            1, () -> countInFlight(batch -> batch.refills + (batch.sends < MIN_SENDERS ? 0 : batch.sends)));

    /** The time of the last response or resend. */
    private long lastActivityAt;

    private int resendCount;
    private boolean responded;
    /** When the last completed batch was sent; 0 once {@link #responseNanos} reflects it. */
    private long lastCompletedSentAt;

    private long responseNanos;

    /** The serial that a leader last reported as missing, and when. */
    private long missingSerial;

    private long missingSince;
    private long epoch;
    private long nextSerial = 1;

    /** @param completions completes the futures of a large batch, off the Raft thread */
    public ClientSession(
            SessionHost host, UUID self, long epoch, FormatLevels levels, HeapShare heap, Executor completions) {
        this.host = host;
        this.self = self;
        this.epoch = epoch;
        this.gate = new VersionGate(levels);
        this.heap = heap;
        this.completions = completions;
    }

    /** See {@link SessionHost#canForward}. */
    public boolean canSend() {
        return host.canForward();
    }

    public void add(Submission call) {
        if (call.size > MAX_COMMAND_BYTES) {
            call.reject(new MessageTooLargeException("not applied: the request has " + call.size
                    + " bytes at least, more than the " + MAX_COMMAND_BYTES
                    + " that fit in one log entry: send it in parts"));
            return;
        }
        call.gate = gate;
        call.enqueue();
        if (call.stores) {
            senders.onCommand(call.since);
        } else if (refillsWorker(call)) {
            call.refillsWorker = true;
            workers.onCommand(call.since);
        }
        waiting.add(call); // even if it has already failed: then it never starts
    }

    private boolean refillsWorker(Submission call) {
        return !call.trailsSends
                && call.command().unwrap() instanceof DeliveryCommand.Lease lease
                && lease.max() <= MAX_AWAITED_LEASE
                && !waiting.isEmpty()
                && waiting.getLast().command().unwrap() instanceof DeliveryCommand.Ack;
    }

    /** Packs waiting commands into batches and sends them, as far as the window and {@link #lingerNanos} allow. */
    public void pump(long now) {
        while (lingerNanos(now) == 0) {
            Batch batch = pack(now);
            if (batch == null) {
                return;
            }
            if (inFlight.isEmpty()) {
                lastActivityAt = now;
                resendCount = 0;
            }
            batch.sentAt = now;
            linger.onSent(now);
            senders.onSent(now);
            workers.onSent(now);
            inFlight.add(batch);
            heap.add(batch.heap);
            host.forward(batch.message);
        }
        if (!waiting.isEmpty()) {
            senders.onHeld(now);
            workers.onHeld(now);
        }
    }

    /**
     * Returns how long to wait for more commands before the next batch: 0 to send it now, {@code Long.MAX_VALUE} if
     * nothing can be sent yet.
     */
    public long lingerNanos(long now) {
        if (waiting.isEmpty() || inFlight.size() == WINDOW || !canSend() || isHeld(waiting.element())) {
            return Long.MAX_VALUE;
        }
        long delay = Math.max(senders.nanos(now), workers.nanos(now));
        return delay > 0 ? delay : linger.nanos(waiting.size(), inFlight.size(), commandsInFlight(), now);
    }

    /** Returns how many more commands would end the wait of {@link #lingerNanos}; 1 if there is no such wait. */
    public int awaitedCommands(long now) {
        long nanos = lingerNanos(now);
        if (nanos == 0 || nanos == Long.MAX_VALUE) {
            return 1;
        }
        int awaited = Math.max(senders.awaitedCommands(now), workers.awaitedCommands(now));
        return awaited > 0 ? awaited : linger.targetSize(inFlight.size(), commandsInFlight()) - waiting.size();
    }

    private boolean isHeld(Submission head) {
        return gate.decide(head) == Decision.WAIT && !head.isDone();
    }

    /** Returns the time within which another batch is expected, or 0 if none is. */
    public long busyNanos(long now) {
        return linger.busyNanos(now);
    }

    /** See {@link BatchLinger#checkNanos}. */
    public long checkNanos(long now) {
        return linger.checkNanos(!inFlight.isEmpty(), now);
    }

    private int commandsInFlight() {
        return countInFlight(batch -> batch.submissions.size());
    }

    private int countInFlight(ToIntFunction<Batch> commands) {
        int count = 0;
        for (Batch batch : inFlight) {
            count += commands.applyAsInt(batch);
        }
        return count;
    }

    private @Nullable Batch pack(long now) {
        if (lastCompletedSentAt != 0) {
            responseNanos = now - lastCompletedSentAt;
            lastCompletedSentAt = 0;
        }
        boolean full = inFlight.size() == WINDOW - 1;
        List<Submission> packed = new ArrayList<>();
        List<Command> commands = new ArrayList<>();
        int bytes = 0;
        long copies = 0;
        String nodeState = null; // computed once, because many calls may be rejected here
        while (!waiting.isEmpty() && packed.size() < MAX_BATCH_COMMANDS) {
            Submission call = waiting.element();
            boolean fits = bytes + call.size <= MAX_BATCH_BYTES && copies + call.growth.copies() <= MAX_BATCH_COPIES;
            if (isHeld(call) || (!packed.isEmpty() && !fits)) {
                break;
            }
            waiting.remove();

            if (!gate.isSupported(call)) {
                nodeState = nodeState == null ? host.describeNode() : nodeState;
                call.reject(VersionGate.rejection(call, nodeState));
            } else if (full && call.deadline - now < responseNanos + responseNanos / 2) { // allow for slower responses
                // Shed load: it would miss its deadline, and delay the calls behind it until all of them miss theirs.
                nodeState = nodeState == null ? host.describeNode() : nodeState;
                call.reject(deadlineTooClose(call, now, nodeState));
            } else if (host.admit(call)) {
                packed.add(call);
                commands.add(call.command());
                call.command = null;
                bytes += call.size;
                copies += call.growth.copies();
                if (call.endsBatch) {
                    break;
                }
            }
        }
        return packed.isEmpty() ? null : newBatch(commands, packed);
    }

    private OverloadedException deadlineTooClose(OpenCall<?> call, long now, String nodeState) {
        return new OverloadedException("not applied: it waited for " + call.elapsed(now) + ", and responses take "
                + TimeText.rounded(TimeUnit.NANOSECONDS.toMillis(responseNanos))
                + " now, too long for the time it has left; retry later ("
                + nodeState + ")");
    }

    private Batch newBatch(List<Command> commands, List<Submission> packed) {
        long serial = nextSerial++;
        // A renumbered batch may have a higher level: it passed the gate before an older member joined.
        int level = Math.max(host.formatLevel(), CommandCodec.level(commands));
        byte[] batch = CommandCodec.encode(new CommandBatch(level, self, epoch, serial, commands));
        return new Batch(new Forward(epoch, serial, batch), packed);
    }

    /** Resends the in-flight batches in order, because a change of leader or term may have lost them. */
    public void leaderChanged(long now) {
        missingSerial = 0;
        if (canSend()) {
            lastActivityAt = now;
            lastCompletedSentAt = 0; // the previous leader's latency does not predict this one's
            responseNanos = 0;
            inFlight.forEach(batch -> {
                batch.sentAt = now;
                host.forward(batch.message);
            });
        }
    }

    /**
     * Resends only the newest batch after a timeout: on a congested network the others are still in transit, and
     * resending them would add to the load. A leader that lacks an earlier batch reports its serial.
     */
    private void resendOnTimeout(long now) {
        Batch newest = inFlight.peekLast();
        if (responded || newest == null) {
            responded = false;
            lastActivityAt = now;
            resendCount = 0;
            return;
        }
        long bytes = 0;
        for (Batch batch : inFlight) {
            bytes += batch.message.batch().length;
        }
        if (now - lastActivityAt >= (RESEND_TIMEOUT_NANOS + bytes * NANOS_PER_BYTE) << resendCount && canSend()) {
            lastActivityAt = now;
            resendCount = Math.min(resendCount + 1, MAX_BACKOFF_DOUBLINGS);
            host.forward(newest.message);
        }
    }

    public long epoch() {
        return epoch;
    }

    /**
     * Returns the epoch for one run of a member: {@code start} orders it after earlier runs, and {@code nonce} is
     * random.
     */
    public static long epochOf(long start, int nonce) {
        return (start << NONCE_BITS) | nonce(nonce);
    }

    /** Returns the random number that all epochs of one run share. */
    public static int nonce(long epoch) {
        return (int) epoch & ((1 << NONCE_BITS) - 1);
    }

    private long newerThan(long ended) {
        return epochOf((ended >>> NONCE_BITS) + 1, nonce(epoch));
    }

    /** Called when a leader has rejected a batch of this member. */
    public void onRejected(ForwardRejected rejection, long now) {
        if (rejection.epoch() == epoch && rejection.expectedSerial() > 0) {
            resendFrom(rejection.expectedSerial(), now);
        }
    }

    /**
     * Called when a leader or the local state lacks the batches from {@code expectedSerial} on. If the state lacks one
     * older than those in flight, it dropped the session when this member was removed, and a new session starts.
     * Otherwise a leader that requests an older one is stale.
     */
    public void resendFrom(long expectedSerial, long now) {
        Batch oldest = inFlight.peek();
        if (oldest == null) {
            return;
        }
        if (host.lastApplied(epoch) + 1 < oldest.serial) {
            renew(epoch, now);
        } else if (expectedSerial >= oldest.serial && canSend()) {
            if (expectedSerial == missingSerial && now - missingSince < RESEND_TIMEOUT_NANOS) {
                return; // each batch after the missing one causes its own rejection
            }
            missingSerial = expectedSerial;
            missingSince = now;
            inFlight.stream()
                    .filter(batch -> batch.serial >= expectedSerial)
                    .forEach(batch -> host.forward(batch.message));
        }
    }

    /** Called when the local state has rejected a batch of this session because it knows a newer epoch. */
    public void onFenced(long byEpoch, long now) {
        renew(Math.max(epoch, byEpoch), now);
    }

    /** Called when an installed snapshot shows that the session ended, but not which of its batches were applied. */
    public void onEndedInSnapshot(long byEpoch) {
        failInFlightAsUnknown("this member's session ended meanwhile");
        epoch = newerThan(byEpoch);
        nextSerial = 1;
    }

    /**
     * Starts a new session. The local state did not apply the in-flight batches and never will under their old serials,
     * so they are renumbered and resent in order.
     */
    private void renew(long ended, long now) {
        epoch = newerThan(ended);
        nextSerial = 1;
        List<Batch> old = List.copyOf(inFlight);
        inFlight.clear();
        old.forEach(b ->
                inFlight.add(newBatch(CommandCodec.decode(b.message.batch()).commands(), b.submissions)));
        leaderChanged(now);
    }

    /**
     * Called when the local state has applied the batch, now or earlier.
     *
     * @param results null if they were not retained
     */
    public void onApplied(long serial, @Nullable List<Result> results) {
        responded = true;
        if (!inFlight.isEmpty()) {
            linger.onResponse(pending(), inFlight.element().sentAt, host.now());
        }
        while (!inFlight.isEmpty() && inFlight.element().serial <= serial) {
            Batch batch = inFlight.remove();
            release(batch);
            if (batch.serial < serial || results == null) {
                // Happens only after installing a snapshot that no longer has the results of this batch.
                failAsUnknown(batch.submissions, "its result was not retained");
            } else {
                lastCompletedSentAt = batch.sentAt;
                long respondedAt = host.nanoTime();
                host.recordCommit(batch.submissions.get(0).since, respondedAt);
                senders.onResponse(batch.sends, host.fsyncNanos(), respondedAt);
                workers.onResponse(batch.refills, host.fsyncNanos(), respondedAt);
                Executor executor = isCheapToComplete(results) ? Runnable::run : completions;
                executor.execute(() -> complete(batch.submissions, results));
            }
        }
        if (inFlight.isEmpty() && waiting.isEmpty()) {
            lastCompletedSentAt = 0; // or the time until the next call would count as this batch's latency
            responseNanos = 0;
        }
    }

    private void release(Batch batch) {
        heap.add(-batch.heap);
        for (Submission call : batch.submissions) {
            host.release(call.growth);
        }
    }

    private static boolean isCheapToComplete(List<Result> results) {
        if (results.size() > COMPLETE_INLINE) {
            return false;
        }
        int fetches = 0;
        for (Result result : results) {
            fetches += hasMessages(result) ? 1 : 0;
        }
        return fetches <= COMPLETE_INLINE_FETCHES;
    }

    private static boolean hasMessages(Result result) {
        return result instanceof Result.Runs
                || (result instanceof Result.Taken taken && taken.count() > 0)
                || (result instanceof Result.Leased leased && leased.count() > 0);
    }

    /** Returns the log's range for the bodies of taken messages. */
    public static MessageRange messages(Result.Taken taken) {
        return new MessageRange(taken.bodyQueue(), taken.firstBody(), taken.count());
    }

    /**
     * Called when an installed snapshot covers the batch. The snapshot has the retained results, and the bodies of the
     * messages that the batch took if the leader still had them.
     *
     * @param results null if they were not retained
     */
    public void onAppliedInSnapshot(long serial, @Nullable List<Result> results, Predicate<MessageRange> readable) {
        Batch batch = inFlight.peek();
        if (batch == null || batch.serial != serial || results == null) {
            onApplied(serial, results);
            return;
        }
        inFlight.remove();
        release(batch);
        List<Submission> unread = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            Submission s = batch.submissions.get(i);
            if (!results.get(i).takes().stream().map(ClientSession::messages).allMatch(readable)) {
                unread.add(s);
            } else {
                complete(List.of(s), List.of(results.get(i)));
            }
        }
        failAsUnknown(unread, "not all of what it removed is in the snapshot that this member was sent");
    }

    private static void complete(List<Submission> submissions, List<Result> results) {
        for (int i = 0; i < submissions.size(); i++) {
            Submission s = submissions.get(i);
            Result result = results.get(i);
            RuntimeException rejection =
                    result instanceof Result.Refused refused ? DiskCapacityFallback.rejection(s.stores, refused) : null;
            if (rejection != null) {
                s.fail(rejection);
            } else if (!s.caller.complete(result)) {
                s.completeLate(result);
            }
        }
    }

    /** Oldest first. */
    public List<Long> serialsInFlight() {
        return inFlight.stream().map(b -> b.serial).toList();
    }

    public void tick(long now) {
        waiting.removeIf(Submission::discardIfDone);
        gate.tick(waiting, canSend() && host.hasReplayedLog(), now);
        resendOnTimeout(now);
    }

    /** Fails these calls with an unknown outcome, because their results will never arrive. */
    private void failAsUnknown(List<Submission> submissions, String reason) {
        if (submissions.isEmpty()) {
            return;
        }
        String text = "outcome unknown: it was submitted, but " + reason
                + "; it may have been applied, or may still be (" + host.describeNode() + ")";
        for (Submission s : submissions) {
            s.caller.completeExceptionally(new OutcomeUnknownException(text));
            s.completeLate(null);
        }
    }

    private void failInFlightAsUnknown(String reason) {
        drainInFlight().forEach(b -> failAsUnknown(b.submissions, reason));
    }

    private List<Batch> drainInFlight() {
        List<Batch> ended = List.copyOf(inFlight);
        inFlight.clear();
        ended.forEach(this::release);
        return ended;
    }

    /**
     * This member's removal ended the session. The batches in flight were not applied and never will be, so their
     * callers may retry on another member.
     */
    public void onRemoved(long byEpoch, Supplier<? extends RuntimeException> notApplied) {
        List<Batch> ended = drainInFlight();
        epoch = newerThan(Math.max(epoch, byEpoch));
        nextSerial = 1;
        ended.forEach(b -> b.submissions.forEach(s -> s.fail(notApplied.get())));
    }

    /** Rejects the commands that wait for a member's format level, which may take longer than a shutdown can wait. */
    public void rejectUnsupported() {
        String nodeState = null;
        for (int left = waiting.size(); left > 0; left--) {
            Submission call = waiting.remove();
            if (gate.isSupported(call)) {
                waiting.add(call);
            } else {
                nodeState = nodeState == null ? host.describeNode() : nodeState;
                call.reject(VersionGate.rejection(call, nodeState));
            }
        }
    }

    /** Fails the unsent commands, because this member was removed or the node is closing. */
    public void failWaiting(Supplier<? extends RuntimeException> notApplied) {
        waiting.forEach(s -> s.reject(notApplied.get()));
        waiting.clear();
    }

    /** Fails all calls: unsent commands with {@code notApplied}, the others with an unknown outcome. */
    public void close(Supplier<? extends RuntimeException> notApplied, String reason) {
        failWaiting(notApplied);
        failInFlightAsUnknown(reason);
    }

    public boolean idle() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    public int pending() {
        return waiting.size() + commandsInFlight();
    }
}
