package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.model.deadletter.ScanPacer;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One request's part of a scan through a queue, in id order. It is bounded by a number of messages and by half of the
 * request's timeout, and the response has a cursor for the next part. The server keeps nothing between requests, so a
 * client stops a scan by not continuing it, and can continue on another node.
 *
 * <p>The cursor also holds the id at which the queue ended when the scan started. Otherwise a scan that is slower than
 * the producers would never end.
 *
 * <p>A request ends after {@code ?scan=} messages (20,000 by default, up to 10,000,000), {@code ?limit=} matches, 200 kinds of
 * errors or 5,000 changes. All scans of a node share a fifth of one thread's time, and each holds one payload at a time.
 */
final class MessageScan {
    static final String CURSOR = "cursor";
    static final String SCAN = "scan";
    static final Duration SLICE = Duration.ofMillis(5);

    private static final int DEFAULT_MESSAGES = 20_000;
    private static final int MAX_MESSAGES = 10_000_000;
    private static final Pattern CURSOR_FORMAT = Pattern.compile("([0-9]{1,18})-([0-9]{1,18})");
    private static final long MAX_ID = 999_999_999_999_999_999L;

    private final InternalNode node;
    private final RaftQueue<EncodedMessage> queue;
    private final Set<MessageState> states;
    private final @Nullable MovedDeadLetters moved;
    private final int maxMessages;
    private final long deadlineNanos;

    // Only one slice runs at a time, and the futures between slices order the accesses.
    private long from;
    private long end = MAX_ID;
    private long scanned;
    private long total;
    private boolean started;
    private boolean satisfied;
    private volatile boolean cancelled;

    /** @param moved if not null, the queue is their dead-letter queue, and the visitor sees only them */
    MessageScan(
            Call call,
            InternalNode node,
            RaftQueue<EncodedMessage> queue,
            Set<MessageState> states,
            @Nullable MovedDeadLetters moved,
            Duration timeout) {
        this.moved = moved;
        this.from = call.uri().id("from");
        this.node = node;
        this.queue = queue;
        this.states = states;
        this.maxMessages = call.uri().number(SCAN, 1, MAX_MESSAGES, DEFAULT_MESSAGES);
        this.deadlineNanos = System.nanoTime() + timeout.toNanos() / 2;
        String cursor = call.uri().parameter(CURSOR);
        if (cursor != null) {
            Matcher parts = CURSOR_FORMAT.matcher(cursor);
            if (!parts.matches()) {
                throw Problem.MALFORMED.reject(
                        "cursor is " + Uri.abbreviate(cursor) + ": it must be the cursor of the previous response");
            }
            from = Long.parseLong(parts.group(1));
            end = Long.parseLong(parts.group(2));
        }
    }

    /** Passes messages to the visitor until it returns false or a bound is reached. */
    CompletableFuture<Void> run(Call call, ScanPacer pacer, Predicate<MessageStatus<EncodedMessage>> visitor) {
        call.onDisconnect(false, () -> cancelled = true);
        call.onShutdown(() -> cancelled = true);
        call.onAbandon(() -> cancelled = true);
        var done = new CompletableFuture<Void>();
        schedule(pacer, visitor, done);
        return done;
    }

    private void schedule(
            ScanPacer pacer, Predicate<MessageStatus<EncodedMessage>> visitor, CompletableFuture<Void> done) {
        var unused = pacer.submit(hasTime -> slice(visitor, hasTime)).whenComplete((more, failure) -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (more) {
                schedule(pacer, visitor, done);
            } else {
                done.complete(null);
            }
        });
    }

    /** Returns whether this request has more to do. */
    private boolean slice(Predicate<MessageStatus<EncodedMessage>> visitor, BooleanSupplier hasTime) {
        if (cancelled) {
            return false;
        }
        if (!started) {
            start();
        }
        boolean exhausted = node.scan(queue, states, from, message -> {
            long id = message.message().id();
            from = id + 1;
            if (id < end) {
                scanned++;
                MessageStatus<EncodedMessage> shown = moved == null ? message : moved.view(message);
                satisfied = (shown != null && !visitor.test(shown)) || scanned == maxMessages;
            }
            return from < end && !satisfied && hasTime.getAsBoolean();
        });
        if (exhausted) {
            from = end;
        }
        return from < end && !satisfied && System.nanoTime() - deadlineNanos < 0;
    }

    private void start() {
        started = true;
        var unused = queue.size(); // a read barrier: the scan sees everything that was acknowledged before it
        QueueStats stats = node.queueStats(queue.name());
        if (stats == null) {
            throw QueueRoutes.noSuchQueue(queue.name());
        }
        end = Math.min(end, node.nextMessageId(queue));
        for (MessageState state : states) {
            total += switch (state) {
                case READY -> stats.depth();
                case LEASED -> stats.leased();
                case DELAYED -> stats.delayed();
                case DEAD -> stats.dead();
            };
        }
    }

    /** Writes the fields that report the progress. */
    void writeProgress(JsonGenerator json) throws IOException {
        json.writeNumberField("scanned", scanned);
        json.writeNumberField("total", total);
        if (moved != null) {
            json.writeStringField("deadLetterQueue", moved.holder());
        }
        if (from < end) {
            json.writeStringField("cursor", from + "-" + end);
        }
    }
}
