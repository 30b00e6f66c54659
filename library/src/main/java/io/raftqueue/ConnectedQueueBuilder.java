package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.node.ConnectedClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds a single queue for a client application, which is not a cluster member. The queue owns its
 * {@link RaftQueueClient}: closing the queue closes the client. The setters behave like those of
 * {@link RaftQueueClientBuilder}.
 *
 * @param <T> the payload type
 */
public final class ConnectedQueueBuilder<T> {
    private final RaftQueueClientBuilder client = new RaftQueueClientBuilder();
    private final PayloadCodec<T> codec;
    private @Nullable String queue;

    ConnectedQueueBuilder(PayloadCodec<T> codec) {
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** See {@link RaftQueueClientBuilder#to}. */
    public ConnectedQueueBuilder<T> to(String... servers) {
        client.to(servers);
        return this;
    }

    /** Sets the queue name. Defaults to {@code default}. */
    public ConnectedQueueBuilder<T> queue(String name) {
        this.queue = SetterChecks.once("queue", this.queue, name);
        return this;
    }

    /** See {@link RaftQueueClientBuilder#tls}. */
    public ConnectedQueueBuilder<T> tls(Tls tls) {
        client.tls(tls);
        return this;
    }

    /** See {@link RaftQueueClientBuilder#token(String)}. */
    public ConnectedQueueBuilder<T> token(String token) {
        client.token(token);
        return this;
    }

    /** See {@link RaftQueueClientBuilder#token(Supplier)}. */
    public ConnectedQueueBuilder<T> token(Supplier<@Nullable String> token) {
        client.token(token);
        return this;
    }

    /**
     * See {@link RaftQueueClientBuilder#tokenFile}.
     *
     * @since 0.3.0
     */
    public ConnectedQueueBuilder<T> tokenFile(Path file) {
        client.tokenFile(file);
        return this;
    }

    /** See {@link RaftQueueClientBuilder#timeout}. */
    public ConnectedQueueBuilder<T> timeout(Duration timeout) {
        client.timeout(timeout);
        return this;
    }

    /** See {@link RaftQueueClientBuilder#maxMessageBytes}. */
    public ConnectedQueueBuilder<T> maxMessageBytes(int bytes) {
        client.maxMessageBytes(bytes);
        return this;
    }

    /** See {@link RaftNodeBuilder#tracing}. */
    public ConnectedQueueBuilder<T> tracing(Tracing tracing) {
        client.tracing(tracing);
        return this;
    }

    /** Returns the queue; see {@link RaftQueueClientBuilder#open} for exceptions. */
    public RaftQueue<T> open() {
        RaftQueueClient opened = client.open();
        return ((ConnectedClient) opened).owningQueue(queue == null ? Name.DEFAULT_QUEUE : queue, codec);
    }
}
