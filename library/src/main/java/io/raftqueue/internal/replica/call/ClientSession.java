package io.raftqueue.internal.replica.call;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.membership.FormatLevels;
import io.raftqueue.internal.net.PeerMessage.Forward;
import io.raftqueue.internal.net.PeerMessage.ForwardRefused;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.call.VersionGate.Decision;
import io.raftqueue.internal.text.TimeText;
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
import org.jspecify.annotations.Nullable;

/**
 * This member's session (Raft thesis, 6.3). It packs its callers' commands into numbered batches, and sends a batch
 * again, byte for byte, until this member's own state has applied it. The state applies each number once and in order.
 * So a resend after a lost message, a failover or a step-down is safe, and one caller's commands keep their order with
 * many batches in flight. A deadline ends only the caller's future, see {@link OpenCalls}.
 *
 * <p>Owned by the raft thread.
 */
public final class ClientSession {
    /** The most batches in flight. The state keeps the answers to as many. */
    public static final int WINDOW = 8;
    /** The limit for a batch of several commands; a larger command is sent alone. */
    static final int MAX_BATCH_BYTES = 1 << 20;

    static final int MAX_BATCH_COMMANDS = 2_048;
    private static final int MAX_COMMAND_BYTES = CommandCodec.MAX_BATCH_BYTES - CommandCodec.MAX_BATCH_OVERHEAD;
    /** After this time without an answer, one batch is sent again. The time doubles with each resend. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Added for each byte in flight, because a busy network may carry only 10 MB a second. */
    private static final long NANOS_A_BYTE = 100;

    private static final int MOST_DOUBLINGS = 5;

    private static final int LIFE_BITS = 16;
    /** Completing a few callers costs less than handing them to another thread. */
    private static final int COMPLETE_INLINE = 2;

    /** The call of a command. */
    public static final class Submission extends OpenCall<Result> {
        private static final long serialVersionUID = 1L;
        /** What a message takes besides its bytes: the objects around them, and later its id in the answer. */
        private static final long BYTES_EACH = 100;

        /** Until it is in a batch, which has it as bytes: as objects, it may take many times as much. */
        private transient @Nullable Command command;

        private final boolean stores;

        /** The format level of the command. */
        final int level;

        /** See {@link VersionGate#namesLeases}. */
        final boolean namesLeases;

        /** Set by {@link VersionGate#tick}. */
        boolean blocksOthers;

        /** That of the session in which it is queued. The change of stage publishes it to other threads. */
        private transient @Nullable VersionGate gate;

        public Submission(
                Command command,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            this(command, 0, caller, late, deadline, since);
        }

        /** @param growth see {@link HeapRoom#growth} */
        public Submission(
                Command command,
                long growth,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            this(command, CommandCodec.encodedSize(command), growth, caller, late, deadline, since);
        }

        private Submission(
                Command command,
                int size,
                long growth,
                CompletableFuture<Result> caller,
                Consumer<@Nullable Result> late,
                long deadline,
                long since) {
            // Only sends are counted, and so refused when the heap is full: others are small, and help to empty it.
            super(
                    caller,
                    late,
                    size,
                    command.needsDiskSpace() ? size + growth + BYTES_EACH * command.bodies() : 0,
                    true,
                    deadline,
                    since);
            this.command = command;
            this.stores = command.bodies() > 0;
            this.level = command.level();
            this.namesLeases = VersionGate.namesLeases(command);
        }

        @Override
        RuntimeException timedOutInQueue(long now, String situation) {
            return gate == null || gate.isSupported(this)
                    ? super.timedOutInQueue(now, situation)
                    : VersionGate.refusal(this, situation);
        }

        private Command takeCommand() {
            Command taken = Objects.requireNonNull(command, "it is in a batch already");
            command = null;
            return taken;
        }
    }

    private static final class Batch {
        final long serial;
        final Forward message;
        final List<Submission> submissions;
        /** What it takes of the heap. */
        final long heap;
        /** When it was first sent to the current leader. */
        long sentAt;

        Batch(Forward message, List<Submission> submissions) {
            this.serial = message.serial();
            this.message = message;
            this.submissions = submissions;
            long sum = 0;
            for (Submission call : submissions) {
                sum += call.heap;
            }
            this.heap = sum;
        }
    }

    private final SessionHost host;
    private final HeapRoom heap;
    private final Executor completions;
    private final UUID self;
    private final VersionGate gate;
    private final ArrayDeque<Submission> waiting = new ArrayDeque<>();
    private final ArrayDeque<Batch> inFlight = new ArrayDeque<>();
    private final Gathering gathering = new Gathering();
    /** The time of the last answer or resend. */
    private long quietSince;

    private int quietTimes;
    private boolean answered;
    /** When the batch that was answered last had been sent; 0 once {@link #answerTakes} includes it. */
    private long answeredSentAt;

    private long answerTakes;

    /** The serial that a leader last reported as missing, and when. */
    private long missed;

    private long missedAt;
    private long epoch;
    private long nextSerial = 1;

    /** @param completions completes the futures of a large batch, off the raft thread */
    public ClientSession(
            SessionHost host, UUID self, long epoch, FormatLevels levels, HeapRoom heap, Executor completions) {
        this.host = host;
        this.self = self;
        this.epoch = epoch;
        this.gate = new VersionGate(levels);
        this.heap = heap;
        this.completions = completions;
    }

    /** See {@link SessionHost#canForward}. */
    public boolean open() {
        return host.canForward();
    }

    public void add(Submission call) {
        if (call.size > MAX_COMMAND_BYTES) {
            call.refuse(new MessageTooLargeException("not applied: the request has " + call.size
                    + " bytes at least, more than the " + MAX_COMMAND_BYTES
                    + " that one log entry takes: send it in parts"));
            return;
        }
        call.gate = gate;
        call.enqueue();
        waiting.add(call); // also when it has ended: then it never begins
    }

    /** Packs waiting commands into batches and sends them, as far as the window and {@link #gatherNanos} allow. */
    public void pump(long now) {
        while (gatherNanos(now) == 0) {
            Batch batch = pack(now);
            if (batch == null) {
                return;
            }
            if (inFlight.isEmpty()) {
                quietSince = now;
                quietTimes = 0;
            }
            batch.sentAt = now;
            gathering.sent(now);
            inFlight.add(batch);
            heap.underWay().add(batch.heap);
            host.forward(batch.message);
        }
    }

    /**
     * How long to gather commands before the next batch: 0 to send it now, {@code Long.MAX_VALUE} when nothing can be
     * sent yet.
     */
    public long gatherNanos(long now) {
        if (waiting.isEmpty() || inFlight.size() == WINDOW || !open() || isHeld(waiting.element())) {
            return Long.MAX_VALUE;
        }
        return gathering.nanos(waiting.size(), inFlight.size(), commandsInFlight(), now);
    }

    private boolean isHeld(Submission head) {
        return gate.decide(head) == Decision.WAIT && !head.isOver();
    }

    /** For how long another batch is likely to follow; 0 if none is. */
    public long busyNanos(long now) {
        return gathering.busyNanos(now);
    }

    private int commandsInFlight() {
        int commands = 0;
        for (Batch batch : inFlight) {
            commands += batch.submissions.size();
        }
        return commands;
    }

    private @Nullable Batch pack(long now) {
        if (answeredSentAt != 0) {
            answerTakes = now - answeredSentAt;
            answeredSentAt = 0;
        }
        boolean full = inFlight.size() == WINDOW - 1;
        List<Submission> packed = new ArrayList<>();
        int bytes = 0;
        String situation = null; // made once, as many may be refused here
        while (!waiting.isEmpty() && packed.size() < MAX_BATCH_COMMANDS) {
            Submission call = waiting.element();
            if (isHeld(call) || (!packed.isEmpty() && bytes + call.size > MAX_BATCH_BYTES)) {
                break;
            }
            waiting.remove();

            if (!gate.isSupported(call)) {
                situation = situation == null ? host.situation() : situation;
                call.refuse(VersionGate.refusal(call, situation));
            } else if (full && call.deadline - now < answerTakes + answerTakes / 2) { // some answers take longer
                // It would be answered too late, and delay those behind it until none is answered in time.
                situation = situation == null ? host.situation() : situation;
                call.refuse(tooLate(call, now, situation));
            } else if (call.begin()) {
                packed.add(call);
                bytes += call.size;
            }
        }
        return packed.isEmpty()
                ? null
                : numbered(packed.stream().map(Submission::takeCommand).toList(), packed);
    }

    private OverloadedException tooLate(OpenCall<?> call, long now, String situation) {
        return new OverloadedException("not applied: it waited for " + call.elapsed(now) + ", and answers take "
                + TimeText.about(TimeUnit.NANOSECONDS.toMillis(answerTakes))
                + " now, too long for the time it has left; retry later ("
                + situation + ")");
    }

    private Batch numbered(List<Command> commands, List<Submission> packed) {
        long serial = nextSerial++;
        // A renumbered batch may have a higher level: it passed the gate before an older member joined.
        int level = Math.max(host.formatLevel(), CommandCodec.level(commands));
        byte[] batch = CommandCodec.encode(new CommandBatch(level, self, epoch, serial, commands));
        return new Batch(new Forward(epoch, serial, batch), packed);
    }

    /** Sends the batches in flight again, in order: a change of leader or term may have lost them. */
    public void leaderChanged(long now) {
        missed = 0;
        if (open()) {
            quietSince = now;
            answeredSentAt = 0; // times of the last leader say nothing about this one
            answerTakes = 0;
            inFlight.forEach(batch -> {
                batch.sentAt = now;
                host.forward(batch.message);
            });
        }
    }

    /**
     * Sends only the newest batch again after a long time without an answer: on a busy network the others are still on
     * their way, and sending them again would make it busier. A leader that lacks an earlier batch says which.
     */
    private void askAfterQuiet(long now) {
        Batch newest = inFlight.peekLast();
        if (answered || newest == null) {
            answered = false;
            quietSince = now;
            quietTimes = 0;
            return;
        }
        long bytes = 0;
        for (Batch batch : inFlight) {
            bytes += batch.message.batch().length;
        }
        if (now - quietSince >= (QUIET_NANOS + bytes * NANOS_A_BYTE) << quietTimes && open()) {
            quietSince = now;
            quietTimes = Math.min(quietTimes + 1, MOST_DOUBLINGS);
            host.forward(newest.message);
        }
    }

    public long epoch() {
        return epoch;
    }

    /**
     * The epoch of one start of a member: {@code start} makes it newer than those before, {@code life} is a random
     * number.
     */
    public static long epochOf(long start, int life) {
        return (start << LIFE_BITS) | life(life);
    }

    /** The random number that all epochs of one start share. */
    public static int life(long epoch) {
        return (int) epoch & ((1 << LIFE_BITS) - 1);
    }

    private long newerThan(long ended) {
        return epochOf((ended >>> LIFE_BITS) + 1, life(epoch));
    }

    /** A leader did not append a batch of this member. */
    public void refused(ForwardRefused refusal, long now) {
        if (refusal.epoch() == epoch && refusal.expectedSerial() > 0) {
            resendFrom(refusal.expectedSerial(), now);
        }
    }

    /**
     * A leader, or this member's own state, lacks the batches from {@code expectedSerial} on. If the state lacks one
     * older than those in flight, it dropped the session with this member's removal, and a new session begins.
     * Otherwise a leader that asks for an older one is outdated.
     */
    public void resendFrom(long expectedSerial, long now) {
        Batch oldest = inFlight.peek();
        if (oldest == null) {
            return;
        }
        if (host.lastApplied(epoch) + 1 < oldest.serial) {
            renew(epoch, now);
        } else if (expectedSerial >= oldest.serial && open()) {
            if (expectedSerial == missed && now - missedAt < QUIET_NANOS) {
                return; // each batch behind the missing one causes its own refusal
            }
            missed = expectedSerial;
            missedAt = now;
            inFlight.stream()
                    .filter(batch -> batch.serial >= expectedSerial)
                    .forEach(batch -> host.forward(batch.message));
        }
    }

    /** This member's own state refused a batch of this session, because it knows a newer one. */
    public void fenced(long byEpoch, long now) {
        renew(Math.max(epoch, byEpoch), now);
    }

    /** An installed snapshot shows that the session ended, but not which of its batches were applied before. */
    public void endedUnseen(long byEpoch) {
        loseAll("this member's session ended meanwhile");
        epoch = newerThan(byEpoch);
        nextSerial = 1;
    }

    /**
     * Begins a new session. This member's own state did not apply the batches in flight, and never will under their old
     * numbers: so they are sent again under new ones, in order.
     */
    private void renew(long ended, long now) {
        epoch = newerThan(ended);
        nextSerial = 1;
        List<Batch> old = List.copyOf(inFlight);
        inFlight.clear();
        old.forEach(b ->
                inFlight.add(numbered(CommandCodec.decode(b.message.batch()).commands(), b.submissions)));
        leaderChanged(now);
    }

    /**
     * This member's own state applied the batch, or had applied it before.
     *
     * @param results null when they were not kept
     */
    public void applied(long serial, @Nullable List<Result> results) {
        answered = true;
        if (!inFlight.isEmpty()) {
            gathering.answered(pending(), inFlight.element().sentAt, host.now());
        }
        while (!inFlight.isEmpty() && inFlight.element().serial <= serial) {
            Batch batch = inFlight.remove();
            heap.applied(batch.heap);
            if (batch.serial < serial || results == null) {
                // Only after installing a snapshot that no longer has the answers to this batch.
                lost(batch.submissions, "its answer was not kept");
            } else {
                answeredSentAt = batch.sentAt;
                host.committed(batch.submissions.get(0).since);
                Executor where = results.size() <= COMPLETE_INLINE ? Runnable::run : completions;
                where.execute(() -> complete(batch.submissions, results));
            }
        }
    }

    /** The bodies of taken messages, as the log knows them. */
    public static MessageRange messages(Result.Taken taken) {
        return new MessageRange(taken.bodyQueue(), taken.firstBody(), taken.count());
    }

    /**
     * An installed snapshot covers the batch and has its kept answers. It also has the bodies of the messages that the
     * batch took, as far as the leader still had them.
     *
     * @param results null when they were not kept
     */
    public void appliedUnseen(long serial, @Nullable List<Result> results, Predicate<MessageRange> readable) {
        Batch batch = inFlight.peek();
        if (batch == null || batch.serial != serial || results == null) {
            applied(serial, results);
            return;
        }
        inFlight.remove();
        heap.applied(batch.heap);
        List<Submission> unread = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            Submission s = batch.submissions.get(i);
            if (results.get(i) instanceof Result.Taken taken && taken.count() > 0 && !readable.test(messages(taken))) {
                unread.add(s);
            } else {
                complete(List.of(s), List.of(results.get(i)));
            }
        }
        lost(unread, "not all of what it removed is in the snapshot that this member was sent");
    }

    private static void complete(List<Submission> submissions, List<Result> results) {
        for (int i = 0; i < submissions.size(); i++) {
            Submission s = submissions.get(i);
            Result result = results.get(i);
            RuntimeException refusal =
                    result instanceof Result.Refused refused ? NoRoom.refusal(s.stores, refused) : null;
            if (refusal != null) {
                s.fail(refusal);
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
        waiting.removeIf(Submission::discardIfOver);
        if (open()) {
            gate.tick(waiting, now);
        }
        askAfterQuiet(now);
    }

    /** No answer will ever come. */
    private void lost(List<Submission> submissions, String why) {
        if (submissions.isEmpty()) {
            return;
        }
        String text = "outcome unknown: it was submitted, but " + why + "; it may have been applied, or may still be ("
                + host.situation() + ")";
        for (Submission s : submissions) {
            s.caller.completeExceptionally(new OutcomeUnknownException(text));
            s.completeLate(null);
        }
    }

    private void loseAll(String why) {
        endInFlight().forEach(b -> lost(b.submissions, why));
    }

    private List<Batch> endInFlight() {
        List<Batch> ended = List.copyOf(inFlight);
        inFlight.clear();
        ended.forEach(batch -> heap.applied(batch.heap));
        return ended;
    }

    /**
     * This member's removal ended the session. The batches in flight were not applied and never will be, so their
     * callers may retry on another member.
     */
    public void removed(long byEpoch, Supplier<? extends RuntimeException> notApplied) {
        List<Batch> ended = endInFlight();
        epoch = newerThan(Math.max(epoch, byEpoch));
        nextSerial = 1;
        ended.forEach(b -> b.submissions.forEach(s -> s.fail(notApplied.get())));
    }

    /** Fails the commands that were not sent: this member was removed, or the node closes. */
    public void endWaiting(Supplier<? extends RuntimeException> notApplied) {
        waiting.forEach(s -> s.refuse(notApplied.get()));
        waiting.clear();
    }

    /**
     * The node closes: commands that were never sent fail with {@code notApplied}, the others with an unknown outcome.
     */
    public void close(Supplier<? extends RuntimeException> notApplied, String why) {
        endWaiting(notApplied);
        loseAll(why);
    }

    public boolean idle() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    public int pending() {
        return waiting.size() + commandsInFlight();
    }
}
