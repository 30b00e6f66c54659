package io.raftqueue.benchmark.server;

import io.raftqueue.benchmark.bare.BareMember.Committer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Runs each job as soon as the bare writer has committed it. */
final class BareQueue implements JobQueue {
    private final Committer committer;
    private final CompletableFuture<Consumer<byte[]>> handlers = new CompletableFuture<>();

    BareQueue(Committer committer) {
        this.committer = committer;
    }

    @Override
    public KeyedSender keyedSender() {
        return (unusedKey, body) -> {
            Consumer<byte[]> dispatcher = handlers.get();
            var committed = new CompletableFuture<Void>();
            committer.append(body, () -> {
                dispatcher.accept(body);
                committed.complete(null);
            });
            committed.get();
        };
    }

    @Override
    public void startHandlers(int count, Consumer<byte[]> handler) {
        Executor threads = Executors.newFixedThreadPool(count);
        handlers.complete(body -> threads.execute(() -> handler.accept(body)));
    }

    /** There are no acks to wait for. */
    @Override
    public boolean isEmpty() {
        return true;
    }
}
