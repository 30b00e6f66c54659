package io.raftqueue.system.chaos;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.RaftQueueException.Retry;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.HttpAdapterBuilder;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.system.chaos.HistoryWriter.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A program that embeds the library: a member with HTTP, plus clients that use the Java API. Some clients process
 * messages slowly on the thread that completes the future, and some cancel their takes.
 */
public final class EmbeddedMember {
    private static final int CONCURRENCY = 8;
    private static final long WORK_MILLIS = 150;
    private static final Duration WAIT = Duration.ofSeconds(1);

    /** Matches the stored format of the comment API, so that HTTP and Java clients can read each other's messages. */
    public record Comment(String content) {}

    private final HistoryWriter history;
    private final AtomicLong values;
    private final Throttle pace;
    private final Throttle takePace;
    private final RaftQueue<Comment> sends;
    private final RaftQueue<Comment> takes;

    /** Cancelled takes whose messages may not have been requeued yet. Confined to the cancelling thread. */
    private final List<Long> cancelled = new ArrayList<>();

    private EmbeddedMember(RaftNode node, HistoryWriter history, long firstValue, int perSecond) {
        this.history = history;
        this.values = new AtomicLong(firstValue);
        this.pace = new Throttle(perSecond);
        this.takePace = Throttle.forTakes(perSecond);
        this.sends = node.queue("default", Comment.class).withTimeout(Duration.ofSeconds(5));
        this.takes = node.queue("default", Comment.class).withTimeout(Duration.ofSeconds(60));
    }

    /** Accepts the jar's flags, -join=RAFT_ADDRESS, and the flags of {@link HttpClients}. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
        Map<String, String> flags = HttpClients.flags(arguments);
        Clients.exitWithParent();
        RaftNodeBuilder builder = RaftNode.builder()
                .transport(TestTransport.SELECTED)
                .id(flags.get("-id"))
                .directory(Path.of(flags.get("-dir")))
                .raftAddress(flags.get("-raddr"))
                .httpAddress(flags.get("-haddr"));
        if (flags.containsKey("-tls")) {
            builder.tls(Tls.pem(Path.of(flags.get("-tls"))));
        }
        RaftNode node = applyStartMode(builder, flags).start();
        HttpAdapterBuilder adapter = HttpAdapter.builder(node).address(flags.get("-haddr"));
        HttpAdapter http = (flags.containsKey("-access")
                        ? adapter.access(Path.of(flags.get("-access")))
                        : adapter.insecure(true))
                .start();
        var history = new HistoryWriter(Path.of(flags.get("-history")));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            http.close();
            node.close();
        }));
        var clients = new Clients(Path.of(flags.get("-stop")), history);
        var member = new EmbeddedMember(
                node, history, Long.parseLong(flags.get("-first")), Integer.parseInt(flags.get("-rate")));
        clients.run("java sends", member::send);
        clients.run("java takes", member::take);
        clients.run("java works", member::work);
        clients.run("java gives up", member::cancelTakes);
        clients.awaitStop();
        Thread.currentThread().join();
    }

    private static RaftNodeBuilder applyStartMode(RaftNodeBuilder node, Map<String, String> flags) {
        if (flags.containsKey("-leader")) {
            return node.bootstrap();
        }
        if (flags.containsKey("-members")) {
            return node.members(flags.get("-members").split(",", -1));
        }
        return flags.containsKey("-join") ? node.join(flags.get("-join")) : node.awaitJoin();
    }

    private void send() {
        pace.acquire();
        long value = values.incrementAndGet();
        history.sendStarted(value);
        try {
            sends.send(new Comment(Long.toString(value)));
            history.sendEnded(value, Outcome.DONE);
        } catch (RaftQueueException e) {
            history.sendEnded(value, outcome(e));
            Clients.pause(100);
        }
    }

    private static Outcome outcome(RaftQueueException e) {
        return e.retry() == Retry.MAY_HAVE_BEEN_APPLIED ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** Polls once and returns whether the call succeeded. */
    private boolean take() {
        takePace.acquire();
        long number = history.takeStarted();
        try {
            recordResult(number, takes.poll());
            return true;
        } catch (RaftQueueException e) {
            history.takeFailed(number, outcome(e));
            Clients.pause(100);
            return false;
        }
    }

    private void recordResult(long number, @Nullable Comment taken) {
        if (taken == null) {
            history.foundEmpty(number);
        } else {
            history.took(number, Long.parseLong(taken.content()));
        }
    }

    /** Runs several takes concurrently, each with a blocking handler on its future. */
    private void work() {
        CompletableFuture<?>[] working = new CompletableFuture<?>[CONCURRENCY];
        for (int i = 0; i < CONCURRENCY; i++) {
            long number = history.takeStarted();
            working[i] = takes.pollAsync(WAIT).handle((taken, failure) -> {
                onTakeComplete(number, taken, failure);
                Clients.pause(WORK_MILLIS);
                return null;
            });
        }
        CompletableFuture.allOf(working).join();
        Clients.pause(500);
    }

    private void onTakeComplete(long number, @Nullable Comment taken, @Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof RaftQueueException rejected) {
            history.takeFailed(number, outcome(rejected));
        } else if (cause != null) {
            throw new IllegalStateException("take " + number, cause);
        } else {
            recordResult(number, taken);
        }
    }

    /**
     * Starts several takes and cancels each after a different delay, unless its message has already arrived. A message
     * taken for a cancelled take is lost if this process is killed before it is requeued; a later successful poll
     * proves that it has been.
     */
    private void cancelTakes() {
        for (int i = 0; i < CONCURRENCY; i++) {
            long number = history.takeStarted();
            CompletableFuture<@Nullable Comment> take = takes.pollAsync(WAIT);
            Clients.pause(i * i / 4);
            if (take.cancel(false)) {
                cancelled.add(number);
            } else {
                take.handle((taken, failure) -> {
                            onTakeComplete(number, taken, failure);
                            return null;
                        })
                        .join();
            }
        }
        if (take()) {
            cancelled.forEach(number -> history.takeFailed(number, Outcome.NOT_APPLIED));
            cancelled.clear();
        }
        Clients.pause(5_000);
    }
}
