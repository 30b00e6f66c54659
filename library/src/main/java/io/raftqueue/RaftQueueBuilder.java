package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.node.ReplicatedNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.jgroups.JChannel;

/**
 * Builds the queue {@code default} on its own embedded node, which {@link RaftQueue#node()} returns. Closing the queue
 * closes the node.
 *
 * <p>The setters behave like those of {@link RaftNodeBuilder}.
 *
 * @param <T> the payload type
 */
public final class RaftQueueBuilder<T> {
    private final RaftNodeBuilder node = new RaftNodeBuilder();
    private final PayloadCodec<T> codec;

    RaftQueueBuilder(PayloadCodec<T> codec) {
        this.codec = Objects.requireNonNull(codec, "codec"); // failing later would leak a running node
    }

    /** See {@link RaftNodeBuilder#id}. */
    public RaftQueueBuilder<T> id(String id) {
        node.id(id);
        return this;
    }

    /** See {@link RaftNodeBuilder#directory}. */
    public RaftQueueBuilder<T> directory(Path directory) {
        node.directory(directory);
        return this;
    }

    /** See {@link RaftNodeBuilder#standalone}. */
    public RaftQueueBuilder<T> standalone() {
        node.standalone();
        return this;
    }

    /** See {@link RaftNodeBuilder#bootstrap}. */
    public RaftQueueBuilder<T> bootstrap() {
        node.bootstrap();
        return this;
    }

    /** See {@link RaftNodeBuilder#members}. */
    public RaftQueueBuilder<T> members(String... members) {
        node.members(members);
        return this;
    }

    /** See {@link RaftNodeBuilder#join}. */
    public RaftQueueBuilder<T> join(String raftAddress) {
        node.join(raftAddress);
        return this;
    }

    /** See {@link RaftNodeBuilder#awaitJoin}. */
    public RaftQueueBuilder<T> awaitJoin() {
        node.awaitJoin();
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#voters}.
     *
     * @since 0.7.0
     */
    public RaftQueueBuilder<T> voters(int voters) {
        node.voters(voters);
        return this;
    }

    /** See {@link RaftNodeBuilder#raftAddress}. */
    public RaftQueueBuilder<T> raftAddress(String raftAddress) {
        node.raftAddress(raftAddress);
        return this;
    }

    /** See {@link RaftNodeBuilder#bindAddress}. */
    public RaftQueueBuilder<T> bindAddress(String bindAddress) {
        node.bindAddress(bindAddress);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#httpAddress}.
     *
     * @since 0.9.0
     */
    public RaftQueueBuilder<T> httpAddress(String httpAddress) {
        node.httpAddress(httpAddress);
        return this;
    }

    /** See {@link RaftNodeBuilder#timeout}. */
    public RaftQueueBuilder<T> timeout(Duration timeout) {
        node.timeout(timeout);
        return this;
    }

    /** See {@link RaftNodeBuilder#maxMessageBytes}. */
    public RaftQueueBuilder<T> maxMessageBytes(int bytes) {
        node.maxMessageBytes(bytes);
        return this;
    }

    /** See {@link RaftNodeBuilder#maxBatchBytes}. */
    public RaftQueueBuilder<T> maxBatchBytes(int bytes) {
        node.maxBatchBytes(bytes);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#electionTimeout}.
     *
     * @since 0.4.0
     */
    public RaftQueueBuilder<T> electionTimeout(Duration timeout) {
        node.electionTimeout(timeout);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#transport}.
     *
     * @since 0.5.0
     */
    public RaftQueueBuilder<T> transport(Transport transport) {
        node.transport(transport);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#engine}.
     *
     * @since 0.4.0
     */
    public RaftQueueBuilder<T> engine(Engine engine) {
        node.engine(engine);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#jgroupsStack}.
     *
     * @since 0.4.0
     */
    public RaftQueueBuilder<T> jgroupsStack(String xml) {
        node.jgroupsStack(xml);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#jgroupsChannel}.
     *
     * @since 0.4.0
     */
    public RaftQueueBuilder<T> jgroupsChannel(JChannel channel) {
        node.jgroupsChannel(channel);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#jgroupsGroup}.
     *
     * @since 0.5.0
     */
    public RaftQueueBuilder<T> jgroupsGroup(String name) {
        node.jgroupsGroup(name);
        return this;
    }

    /**
     * See {@link RaftNodeBuilder#maxHeapBytes}.
     *
     * @since 0.4.0
     */
    public RaftQueueBuilder<T> maxHeapBytes(long bytes) {
        node.maxHeapBytes(bytes);
        return this;
    }

    /** See {@link RaftNodeBuilder#diskWatermarkBytes}. */
    public RaftQueueBuilder<T> diskWatermarkBytes(long bytes) {
        node.diskWatermarkBytes(bytes);
        return this;
    }

    /** See {@link RaftNodeBuilder#fsync}. */
    public RaftQueueBuilder<T> fsync(boolean fsync) {
        node.fsync(fsync);
        return this;
    }

    /** See {@link RaftNodeBuilder#jmx}. */
    public RaftQueueBuilder<T> jmx(boolean jmx) {
        node.jmx(jmx);
        return this;
    }

    /** See {@link RaftNodeBuilder#tls}. */
    public RaftQueueBuilder<T> tls(Tls tls) {
        node.tls(tls);
        return this;
    }

    /** See {@link RaftNodeBuilder#tracing}. */
    public RaftQueueBuilder<T> tracing(Tracing tracing) {
        node.tracing(tracing);
        return this;
    }

    /** See {@link RaftNodeBuilder#listener}. */
    public RaftQueueBuilder<T> listener(NodeListener listener) {
        node.listener(listener);
        return this;
    }

    /** Starts the node and returns its queue; see {@link RaftNodeBuilder#start} for exceptions. */
    public RaftQueue<T> start() {
        return ReplicatedNode.owningQueue(node.start(), Name.DEFAULT_QUEUE, codec);
    }
}
