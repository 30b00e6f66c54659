package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The part of {@link WorkerMachine} that tracks messages from the decision to settle them until the outcome is known.
 * It coalesces acks and retries failures. A retry is safe, and still succeeds after the lease has expired, until the
 * message is redelivered.
 *
 * @param <M> the message type
 */
final class Settlements<M extends HeldMessage> {
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** While messages trickle in, acks are sent this far apart. Otherwise each message would cost a second commit. */
    private static final long ACK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** One settlement of messages that have the same queue uid. */
    static final class Command<M extends HeldMessage> {
        final List<M> messages;
        final Settlement settlement;

        /** Whether the worker submitted the current attempt, rather than a handler. */
        private boolean timed;

        /** When the current attempt was submitted, or when the last one failed. */
        private long since;

        /** Whether the worker has closed without waiting for it. It is then not retried. */
        private boolean abandoned;

        Command(List<M> messages, Settlement settlement) {
            this.messages = messages;
            this.settlement = settlement;
        }

        boolean returnsMessages() {
            return settlement.kind() == Settlement.Kind.RELEASE || settlement.kind() == Settlement.Kind.NACK;
        }
    }

    private final Consumer<Effect<M>> effects;
    private final Set<Command<M>> inFlight = new LinkedHashSet<>();
    private final Deque<Command<M>> retries = new ArrayDeque<>();
    private List<M> gatheredAcks = new ArrayList<>();
    private long gatheredResultBytes;
    private final Deadline ackInterval = new Deadline();
    private int messages;
    private int returns;

    Settlements(Consumer<Effect<M>> effects) {
        this.effects = effects;
    }

    /** Holds back an ack until {@link #flush}. The messages stay in one command, because a batch is acked atomically. */
    void gatherAck(List<M> batch, long now) {
        long resultBytes = 0;
        for (int i = 0; i < batch.size(); i++) {
            resultBytes += batch.get(i).resultBytes();
        }
        boolean tooLarge = gatheredResultBytes + resultBytes > AckWithResults.PREFERRED_BYTES;
        if (!gatheredAcks.isEmpty() && (tooLarge || !fits(gatheredAcks, batch.get(0), batch.size()))) {
            flush(now);
        }
        gatheredResultBytes += resultBytes;
        for (int i = 0; i < batch.size(); i++) {
            gatheredAcks.add(batch.get(i));
        }
        messages += batch.size();
    }

    private boolean fits(List<M> command, M next, int count) {
        return command.size() + count <= DeliveryCommand.MAX_DELIVERIES
                && command.get(0).queueUid() == next.queueUid();
    }

    /**
     * Submits the gathered acks, unless the last ones were submitted a moment ago and these can wait.
     *
     * @param maxHeld the number of acks that may wait
     */
    void flushPaced(int maxHeld, long now) {
        ackInterval.expire(now);
        if (!ackInterval.isSet() || gatheredAcks.size() > maxHeld || isAnyAckUrgent()) {
            flush(now);
        }
    }

    boolean isAnyAckUrgent() {
        for (int i = 0; i < gatheredAcks.size(); i++) {
            if (gatheredAcks.get(i).isAckUrgent()) {
                return true;
            }
        }
        return false;
    }

    /** Submits the gathered acks. */
    void flush(long now) {
        if (!gatheredAcks.isEmpty()) {
            send(new Command<>(gatheredAcks, Settlement.ack()), now);
            gatheredAcks = new ArrayList<>();
            gatheredResultBytes = 0;
            ackInterval.setNoLaterThan(now + ACK_INTERVAL_NANOS);
        }
    }

    /** Settles the messages of one invocation immediately. */
    void submit(List<M> batch, Settlement settlement, long now) {
        var command = new Command<>(batch, settlement);
        count(command, 1);
        send(command, now);
    }

    /** Releases any number of messages, in as few commands as possible. */
    void release(List<M> unstarted, long now) {
        if (!unstarted.isEmpty()) {
            submitAll(unstarted, Settlement.release(), now);
        }
    }

    /** Like {@link #release}, but the messages become ready only after the delay. */
    void defer(List<M> unstarted, long delayNanos, long now) {
        submitAll(unstarted, new Settlement(Settlement.Kind.RELEASE, Duration.ofNanos(delayNanos), null), now);
    }

    private void submitAll(List<M> unstarted, Settlement settlement, long now) {
        List<M> batch = new ArrayList<>();
        for (M message : unstarted) {
            if (!batch.isEmpty() && !fits(batch, message, 1)) {
                submit(batch, settlement, now);
                batch = new ArrayList<>();
            }
            batch.add(message);
        }
        if (!batch.isEmpty()) {
            submit(batch, settlement, now);
        }
    }

    /** Tracks a command that a handler has submitted. */
    void adopt(Command<M> command, boolean abandoned) {
        command.abandoned = abandoned;
        count(command, 1);
        inFlight.add(command);
    }

    private void send(Command<M> command, long now) {
        command.timed = true;
        command.since = now;
        inFlight.add(command);
        effects.accept(new Effect.Settle<>(command));
    }

    private void count(Command<M> command, int sign) {
        messages += sign * command.messages.size();
        returns += command.returnsMessages() ? sign : 0;
    }

    /** Returns the round-trip time of the command, or -1 if it is unknown. */
    long succeeded(Command<M> command, long now) {
        inFlight.remove(command);
        count(command, -1);
        return command.timed ? now - command.since : -1;
    }

    /** Returns whether the command will be retried. */
    boolean failed(Command<M> command, Failure failure, long now) {
        inFlight.remove(command);
        boolean retry = !command.abandoned
                && switch (failure) {
                    case TRANSIENT -> true;
                    case NOT_ALLOWED -> command.messages.stream().anyMatch(each -> each.leaseDeadline() - now > 0);
                    case PERMANENT, FATAL -> false;
                };
        if (retry) {
            command.since = now;
            retries.add(command);
        } else {
            count(command, -1);
        }
        return retry;
    }

    /** Returns the time until acks that {@link #flushPaced} held back are due, or {@code Long.MAX_VALUE}. */
    long untilFlush(long now) {
        return gatheredAcks.isEmpty() || isAnyInFlight() ? Long.MAX_VALUE : ackInterval.remaining(now);
    }

    /** Returns the time until the next retry, or {@code Long.MAX_VALUE}. */
    long untilRetry(long now) {
        return retries.isEmpty() ? Long.MAX_VALUE : retries.getFirst().since + RETRY_DELAY_NANOS - now;
    }

    void retryDue(long now) {
        while (untilRetry(now) <= 0) {
            send(retries.remove(), now);
        }
    }

    /** Submits again what a replaced machine has not seen confirmed. */
    void takeOver(Settlements<M> old, long now) {
        List<Command<M>> unconfirmed = new ArrayList<>(old.retries);
        unconfirmed.addAll(old.inFlight);
        for (Command<M> command : unconfirmed) {
            if (!command.abandoned) {
                submit(command.messages, command.settlement, now);
            }
        }
        gatherAck(old.gatheredAcks, now);
    }

    /** Makes the current attempt of every command its last. */
    void abandon(long now) {
        flush(now);
        while (!retries.isEmpty()) {
            send(retries.remove(), now);
        }
        inFlight.forEach(command -> command.abandoned = true);
    }

    /** Returns the number of messages whose outcome is not known yet. */
    int messages() {
        return messages;
    }

    /** Returns the messages whose ack is not confirmed yet. It may wait behind a large send of their handler. */
    List<M> pendingAcks() {
        List<M> pending = new ArrayList<>(gatheredAcks);
        for (Command<M> command : inFlight) {
            if (!command.abandoned && command.settlement.kind() == Settlement.Kind.ACK) {
                pending.addAll(command.messages);
            }
        }
        return pending;
    }

    /** Returns whether the outcome of a matching message is not known yet. */
    boolean anyMatch(Predicate<M> filter) {
        return gatheredAcks.stream().anyMatch(filter)
                || Stream.concat(inFlight.stream(), retries.stream())
                        .anyMatch(command -> command.messages.stream().anyMatch(filter));
    }

    boolean isAnyInFlight() {
        return !inFlight.isEmpty();
    }

    /** Returns whether a release or a nack is unconfirmed. */
    boolean isReturning() {
        return returns > 0;
    }

    boolean areAllAbandoned() {
        return gatheredAcks.isEmpty() && retries.isEmpty() && inFlight.stream().allMatch(each -> each.abandoned);
    }
}
