package io.raftqueue.internal.model.spi;

import io.raftqueue.Handler;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An application's wrapper, or its own implementation, of {@link RaftNode}. Handles, and everything else that the public API
 * can express, come from the wrapper, so that it intercepts them. The rest needs the node behind it, and a handle that the
 * wrapper has not replaced. Without them, an operation is refused, and a report omits what it cannot know.
 */
final class WrappedNode extends ForwardingNode implements InternalNode {
    /** Null if the wrapper does not forward {@link #unwrap}. */
    private final @Nullable InternalNode inner;

    WrappedNode(RaftNode wrapper, @Nullable InternalNode inner) {
        super(wrapper);
        this.inner = inner;
    }

    /** Returns the node that can run an operation on this handle, or refuses the operation. */
    private InternalNode owner(RaftQueue<?> queue, String operation) {
        if (inner == null || !owns(queue)) {
            throw new IllegalArgumentException(
                    "nothing was changed: this node cannot " + operation
                            + ", because the application has wrapped it; the wrapper must forward unwrap(), and return the node's own handles from queue()");
        }
        return inner;
    }

    @Override
    public boolean isWrapped() {
        return true;
    }

    @Override
    public boolean owns(RaftQueue<?> queue) {
        return inner != null && inner.owns(queue);
    }

    @Override
    public @Nullable NodeTls tls() {
        return inner == null ? null : inner.tls();
    }

    @Override
    public @Nullable RawQueues rawQueues() {
        return inner == null ? null : inner.rawQueues();
    }

    /** Java clients would bypass the wrapper. The command line then uses the plain routes, which call it. */
    @Override
    public @Nullable ClientEndpoint clientService() {
        return null;
    }

    @Override
    public Map<String, Object> protocolBeans() {
        return inner == null ? Map.of() : inner.protocolBeans();
    }

    @Override
    public VoterStatus voterStatus() {
        return inner == null ? VoterStatus.NONE : inner.voterStatus();
    }

    @Override
    public void announceClosing() {
        if (inner != null) {
            inner.announceClosing();
        }
    }

    @Override
    public void limitStay(Duration time) {
        if (inner != null) {
            inner.limitStay(time);
        }
    }

    @Override
    public void defaultTracing(Tracing tracing) {
        if (inner != null) {
            inner.defaultTracing(tracing);
        }
    }

    @Override
    public boolean supports(Feature feature) {
        return inner != null && inner.supports(feature);
    }

    @Override
    public List<String> topicsWithWorkers() {
        return inner == null ? List.of() : inner.topicsWithWorkers();
    }

    @Override
    public boolean hasWaitingConsumers(String queue) {
        return inner != null && inner.hasWaitingConsumers(queue);
    }

    @Override
    public CompletableFuture<List<String>> settingWarnings(String queue, Predicate<QueueSetting> changed) {
        return inner == null ? CompletableFuture.completedFuture(List.of()) : inner.settingWarnings(queue, changed);
    }

    @Override
    public void onCallWarning(Consumer<String> listener) {
        if (inner != null) {
            inner.onCallWarning(listener);
        }
    }

    @Override
    public int queueCount() {
        return queues().size();
    }

    /** The wrapper may hide queues, so only its own list counts. */
    @Override
    public QueueChanges queueChanges(long version) {
        return QueueChanges.all(queues());
    }

    @Override
    public @Nullable ReplicatedQueueStats replicatedStats(String queue) {
        return inner == null ? null : inner.replicatedStats(queue);
    }

    @Override
    public NodeLoad load() {
        return inner == null ? NodeLoad.UNKNOWN : inner.load();
    }

    @Override
    public boolean refusesSends(String queue) {
        return inner != null && inner.refusesSends(queue);
    }

    @Override
    public CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return inner == null ? CompletableFuture.completedFuture(List.of()) : inner.largestTenants(queue);
    }

    @Override
    public @Nullable ProblemCounts countProblems() {
        return inner == null ? null : inner.countProblems();
    }

    @Override
    public long countMoved(QueueStats source) {
        return inner == null ? InternalNode.super.countMoved(source) : inner.countMoved(source);
    }

    @Override
    public List<RedriveStatus> runningRedrives(String queue) {
        return inner == null ? List.of() : inner.runningRedrives(queue);
    }

    @Override
    public long nextMessageId(RaftQueue<?> queue) {
        return inner != null && owns(queue) ? inner.nextMessageId(queue) : Long.MAX_VALUE;
    }

    @Override
    public <T> RaftQueue<T> withInlineCallbacks(RaftQueue<T> queue) {
        return inner != null && owns(queue) ? inner.withInlineCallbacks(queue) : queue;
    }

    @Override
    public <T> RaftQueue<T> withConsumer(RaftQueue<T> queue, @Nullable String name) {
        return inner != null && owns(queue) ? inner.withConsumer(queue, name) : queue;
    }

    @Override
    public <T> RaftQueue<T> numbered(RaftQueue<T> queue, long session, long request) {
        return owner(queue, "deduplicate numbered requests").numbered(queue, session, request);
    }

    /** A plain ack has the same effect only in a queue that keeps no outcomes. */
    @Override
    public <T> RaftQueue<T> withUnprocessedAcks(RaftQueue<T> queue) {
        return owns(queue) || keepsOutcomes(queue)
                ? owner(queue, "record that a message was only taken").withUnprocessedAcks(queue)
                : queue;
    }

    private boolean keepsOutcomes(RaftQueue<?> queue) {
        try {
            QueueSetting setting = QueueSetting.named("keepOutcomes");
            return !queue.settings()
                    .getOrDefault(setting.name(), setting.defaultText())
                    .equals(setting.defaultText());
        } catch (UnsupportedOperationException olderDecorator) {
            return outcomeStats(queue.name()) != null;
        }
    }

    @Override
    public <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease) {
        return owner(queue, "set the lease of a worker").withWorkerLease(queue, lease);
    }

    @Override
    public CompletableFuture<Void> changeSettings(
            String queue, Map<String, String> values, @Nullable Duration timeout) {
        if (!values.keySet().stream().allMatch(SettingValues::isPublic)) {
            RaftQueue<?> handle = queue(queue, PayloadCodec.raw());
            if (inner != null && owns(handle)) {
                return inTwoSteps(
                        queue,
                        values,
                        SettingValues::isPublic,
                        timeout,
                        rest -> inner.changeSettings(handle.name(), rest, timeout));
            }
        }
        return throughWrapper(queue, values, timeout);
    }

    /** Calls the wrapper first, even with no settings, so that it can audit or veto every change. */
    private CompletableFuture<Void> inTwoSteps(
            String queue,
            Map<String, String> values,
            Predicate<String> forWrapper,
            @Nullable Duration timeout,
            Function<Map<String, String>, CompletableFuture<Void>> rest) {
        var unused = QueueSetting.change(values); // validates all values before the first step
        Map<String, String> first = new LinkedHashMap<>();
        Map<String, String> second = new LinkedHashMap<>();
        values.forEach((name, value) -> (forWrapper.test(name) ? first : second).put(name, value));
        return throughWrapper(queue, first, timeout).thenCompose(applied -> rest.apply(second));
    }

    private CompletableFuture<Void> throughWrapper(
            String queue, Map<String, String> values, @Nullable Duration timeout) {
        var change = SettingValues.changeOfPublic(values);
        return timeout == null ? configureQueue(queue, change) : configureQueue(queue, change, timeout);
    }

    @Override
    public CompletableFuture<Void> changeSettingsAndExtend(String queue, Map<String, String> values, Duration timeout) {
        RaftQueue<?> handle = queue(queue, PayloadCodec.raw());
        InternalNode owner = owner(handle, "extend the time to live of waiting messages");
        return inTwoSteps(
                queue,
                values,
                name -> SettingValues.isPublic(name) && !name.equals("timeToLive"),
                timeout,
                rest -> owner.changeSettingsAndExtend(handle.name(), rest, timeout));
    }

    @Override
    public CompletableFuture<List<SendResult>> sendAtomicallyAs(RaftQueue<?> view, Consumer<Sends> sends) {
        return inner != null && owns(view)
                ? inner.sendAtomicallyAs(view, sends)
                : view.node().sendAtomicallyAsync(sends);
    }

    @Override
    public <T> Worker subscribeUntilIdle(RaftQueue<T> queue, WorkerOptions options, Handler<T> handler) {
        return owner(queue, "pause an idle worker").subscribeUntilIdle(queue, options, handler);
    }

    @Override
    public <T> boolean scan(
            RaftQueue<T> queue, Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor) {
        if (inner != null && owns(queue)) {
            return inner.scan(queue, states, fromId, visitor);
        }
        List<MessageStatus<T>> next = queue.inspect(states, fromId, 1);
        while (!next.isEmpty() && visitor.test(next.get(0))) {
            next = queue.inspect(states, next.get(0).message().id() + 1, 1);
        }
        return next.isEmpty();
    }

    @Override
    public long requeueDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return inner != null && owns(queue)
                ? inner.requeueDeadLetters(queue, ids)
                : ids.stream().filter(queue.deadLetters()::requeue).count();
    }

    @Override
    public long deleteDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return inner != null && owns(queue)
                ? inner.deleteDeadLetters(queue, ids)
                : ids.stream().filter(queue.deadLetters()::delete).count();
    }

    @Override
    public long deleteMessages(RaftQueue<?> queue, List<Long> ids) {
        return inner != null && owns(queue)
                ? inner.deleteMessages(queue, ids)
                : ids.stream().filter(queue::delete).count();
    }

    @Override
    public RedriveStatus startRedrive(RaftQueue<?> queue, RedriveOptions options, Consumer<String> authorize) {
        return owner(queue, "start a redrive").startRedrive(queue, options, authorize);
    }

    @Override
    public <T> boolean returnEdited(RaftQueue<T> queue, String holder, long id, T payload) {
        return owner(queue, "move messages out of a dead-letter queue").returnEdited(queue, holder, id, payload);
    }

    @Override
    public Map<Long, JobState> jobStates(RaftQueue<?> queue, List<Long> ids) {
        return inner != null && owns(queue) ? inner.jobStates(queue, ids) : Map.of();
    }

    @Override
    public JobReceipts jobs(RaftQueue<?> queue) {
        return owner(queue, "store progress or postpone a message").jobs(queue);
    }
}
