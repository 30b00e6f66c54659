package io.raftqueue.internal.node;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.Replica;
import io.raftqueue.internal.text.Causes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Submits commands, such as a send with a key. Those that not every member is known to read wait up to their deadline: a
 * member says what it reads soon after it has started. The commands of one thread keep their order, so that a plain send
 * does not overtake what its caller sent before; those of other threads pass. Never blocks.
 */
final class UnreadCommands {
    private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int MOST = 10_000;

    /** A member that says nothing new for so long is of an older release, and may stay for hours. */
    private static final long MEMBERS_START_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** @param until when it is submitted at the latest */
    private record Waiting(
            Command command, long deadline, long until, Thread caller, CompletableFuture<Result> answer) {}

    private final Replica replica;
    private final ScheduledExecutorService timer;
    private final Queue<Waiting> waiting = new ArrayDeque<>();

    /** The threads whose commands wait. */
    private Set<Thread> callers = new HashSet<>();

    /** Whether some wait; read without the lock. */
    private volatile boolean any;

    /** Since when members are awaited, if they are. */
    private long since;

    private boolean awaited;

    private boolean closed;

    UnreadCommands(Replica replica, ScheduledExecutorService timer) {
        this.replica = replica;
        this.timer = timer;
    }

    CompletableFuture<Result> submit(Command command, long deadline) {
        boolean passes = !any && command.level() <= replica.formatLevel();
        CompletableFuture<Result> answer = passes ? null : await(command, deadline);
        return answer == null ? replica.submit(command, deadline) : answer;
    }

    /** Null when it does not wait: then the replica takes or refuses it. */
    private synchronized @Nullable CompletableFuture<Result> await(Command command, long deadline) {
        boolean plain = isPlain(command);
        Thread caller = Thread.currentThread();
        if (closed || waiting.size() == MOST || (plain && !callers.contains(caller))) {
            return null;
        }
        long now = System.nanoTime();
        if (!awaited) {
            awaited = true;
            since = now;
        }
        long patience = Math.min((deadline - now) / 2, since + MEMBERS_START_NANOS - now);
        if (plain && patience <= 0) {
            return null;
        }
        var next = new Waiting(command, deadline, plain ? now + patience : deadline, caller, new CompletableFuture<>());
        waiting.add(next);
        callers.add(caller);
        if (!any) {
            lookAgain();
            any = true;
        }
        return next.answer;
    }

    /** Whether every release reads it. */
    private static boolean isPlain(Command command) {
        return command.level() == CommandCodec.FIRST_LEVEL;
    }

    private void lookAgain() {
        var unused = timer.schedule(this::look, LOOK_AGAIN_NANOS, TimeUnit.NANOSECONDS);
    }

    private synchronized void look() {
        long now = System.nanoTime();
        int common = replica.formatLevel();
        List<Waiting> over = new ArrayList<>();
        Set<Thread> left = new HashSet<>();
        for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
            Waiting each = all.next();
            boolean isRead = each.command.level() <= common;
            if ((isRead && !left.contains(each.caller)) || each.until - now <= 0) {
                all.remove();
                over.add(each);
                awaited &= !isRead || isPlain(each.command);
            } else {
                left.add(each.caller);
            }
        }
        over.forEach(this::submit); // under the lock, or a later one might pass them
        callers = left;
        any = !waiting.isEmpty();
        if (any) {
            lookAgain();
        }
    }

    /** The replica refuses what not every member reads. */
    private void submit(Waiting each) {
        Calls.whenDone(Calls.begin(() -> replica.submit(each.command, each.deadline)), (result, failure) -> {
            if (failure == null) {
                each.answer.complete(result);
            } else {
                each.answer.completeExceptionally(Causes.unwrapped(failure));
            }
        });
    }

    /** The node closes: what still waits is refused. */
    synchronized void close() {
        closed = true;
        waiting.forEach(this::submit);
        waiting.clear();
    }
}
