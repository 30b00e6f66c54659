package io.raftqueue.internal.model.spi;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Forwards the whole public API to another node. */
abstract class ForwardingNode implements RaftNode {
    private final RaftNode delegate;

    ForwardingNode(RaftNode delegate) {
        this.delegate = delegate;
    }

    @Override
    public String id() {
        return delegate.id();
    }

    @Override
    public <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec) {
        return delegate.queue(name, codec);
    }

    @Override
    public <T> RaftQueue<T> queue(String name, Class<T> type) {
        return delegate.queue(name, type);
    }

    @Override
    public List<SendResult> sendAtomically(Consumer<Sends> sends) {
        return delegate.sendAtomically(sends);
    }

    @Override
    public CompletableFuture<List<SendResult>> sendAtomicallyAsync(Consumer<Sends> sends) {
        return delegate.sendAtomicallyAsync(sends);
    }

    @Override
    public List<QueueStats> queues() {
        return delegate.queues();
    }

    @Override
    public @Nullable QueueStats queueStats(String name) {
        return delegate.queueStats(name);
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, QueueSettings settings) {
        return delegate.configureQueue(name, settings);
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change) {
        return delegate.configureQueue(name, change);
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change, Duration deadline) {
        return delegate.configureQueue(name, change, deadline);
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name) {
        return delegate.deleteQueue(name);
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name, Duration deadline) {
        return delegate.deleteQueue(name, deadline);
    }

    @Override
    public NodeStatus status() {
        return delegate.status();
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline) {
        return delegate.join(id, raftAddress, deadline);
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, Duration deadline) {
        return delegate.remove(id, force, deadline);
    }

    @Override
    public CompletableFuture<Void> lead(String id, Duration deadline) {
        return delegate.lead(id, deadline);
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        return delegate.snapshot();
    }

    @Override
    public void backup(OutputStream to) throws IOException, InterruptedException {
        delegate.backup(to);
    }

    @Override
    public void awaitReady(Duration timeout) throws InterruptedException {
        delegate.awaitReady(timeout);
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return delegate.unwrap(type);
    }

    @Override
    public void addListener(NodeListener listener) {
        delegate.addListener(listener);
    }

    @Override
    public void removeListener(NodeListener listener) {
        delegate.removeListener(listener);
    }

    @Override
    public void close() {
        delegate.close();
    }

    @Override
    public String toString() {
        return delegate.toString();
    }
}
