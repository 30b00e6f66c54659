package io.raftqueue.http;

import io.raftqueue.ClosedException;
import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.Histogram;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MemberStatus;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.TakenMessages;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A fake node, for behavior that a real one cannot produce on demand: failing in a chosen way, or never responding. */
public final class InMemoryNode implements RaftNode {
    /** Not the common pool: since JDK 25, its only thread on two cores may be the one that is closing the server. */
    private static final Executor THREADS = task -> new Thread(task, "in-memory").start();

    private final Map<String, Stored> queues = new TreeMap<>();
    private Throwable failure;
    private int failIn;
    private boolean unresponsive;
    private CompletableFuture<Void> takes = CompletableFuture.completedFuture(null);
    private int holdIn;
    private volatile CompletableFuture<Void> returns = CompletableFuture.completedFuture(null);
    private int closedHandles;
    NodeStatus status = status(Role.LEADER, "node01", List.of());
    JoinOutcome joined = JoinOutcome.VOTER;
    String lastJoin = "";
    String lastRemoved = "";

    /** The state of one queue. */
    private static final class Stored {
        final Deque<EncodedMessage> messages = new ArrayDeque<>();
        final Deque<CompletableFuture<EncodedMessage>> waiting = new ArrayDeque<>();
        long lastId;
        QueueSettings settings = QueueSettings.DEFAULTS;
    }

    public static NodeStatus status(Role role, String leader, List<String> notReady) {
        return status(role, leader, notReady, false);
    }

    public static NodeStatus status(Role role, String leader, List<String> notReady, boolean removed) {
        return status(role, leader, notReady, removed, true, "");
    }

    public static NodeStatus status(
            Role role,
            String leader,
            List<String> notReady,
            boolean removed,
            boolean otherReachable,
            String sendsRefused) {
        var self = new MemberStatus("node01", "localhost:3001", "localhost:3000", role, true, true, true, 0, null);
        var other = new MemberStatus(
                "node02", "localhost:3003", "", Role.FOLLOWER, true, false, otherReachable, 7, Duration.ofMillis(12));
        return new NodeStatus(
                "node01",
                "3f2a",
                role,
                leader,
                "localhost:3001",
                "localhost:3000",
                3,
                17,
                16,
                18,
                List.of(self, other),
                notReady,
                Map.of(
                        "state",
                        role.title(),
                        "applied_index",
                        "16",
                        "odd\"key",
                        "line\nbreak",
                        "sends_refused",
                        sendsRefused),
                Stream.of(NodeFigure.values()).collect(Collectors.toMap(NodeFigure::key, stat -> 1.5)),
                Map.of("fsync", new Histogram(new TreeMap<>(Map.of(0.001, 2L, 0.5, 5L)), 6, 2.25)),
                null,
                false,
                removed);
    }

    /** Makes all further calls fail with this exception; null restores normal behavior. */
    synchronized void failWith(Throwable failure) {
        this.failure = failure;
    }

    /** Lets the next {@code calls} calls succeed, and fails the later ones with this exception. */
    synchronized void failAfter(int calls, RuntimeException then) {
        failIn = calls;
        failure = then;
    }

    /** Makes all further calls never complete. */
    synchronized void stopResponding() {
        unresponsive = true;
    }

    /** Keeps further takes in flight until the returned future completes. */
    public synchronized CompletableFuture<Void> holdTakes() {
        return holdTakesAfter(0);
    }

    /** Like {@link #holdTakes()}, but the first {@code calls} takes complete immediately. */
    synchronized CompletableFuture<Void> holdTakesAfter(int calls) {
        holdIn = calls;
        takes = new CompletableFuture<>();
        return takes;
    }

    /** Keeps further returns of messages in flight until the returned future completes. */
    CompletableFuture<Void> holdReturns() {
        returns = new CompletableFuture<>();
        return returns;
    }

    synchronized int closedHandles() {
        return closedHandles;
    }

    /** Returns the number of receivers waiting on this queue. */
    synchronized long waiting(String queue) {
        return stored(queue).waiting.stream().filter(f -> !f.isDone()).count();
    }

    private Stored stored(String name) {
        return queues.computeIfAbsent(name, n -> new Stored());
    }

    private <R> CompletableFuture<R> outcome(java.util.function.Supplier<CompletableFuture<R>> work) {
        synchronized (this) {
            if (failure != null && --failIn < 0) {
                return CompletableFuture.failedFuture(failure);
            }
            return unresponsive ? new CompletableFuture<>() : work.get();
        }
    }

    @Override
    public String id() {
        return "node01";
    }

    @Override
    public <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec) {
        return new Handle<>(name, codec);
    }

    @Override
    public synchronized List<QueueStats> queues() {
        var all = new ArrayList<QueueStats>();
        queues.forEach((name, q) -> all.add(new QueueStats(
                name,
                q.messages.size(),
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                q.lastId,
                q.lastId - q.messages.size(),
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                q.settings)));
        return all;
    }

    @Override
    public QueueStats queueStats(String name) {
        return queues().stream().filter(q -> q.name().equals(name)).findFirst().orElse(null);
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change) {
        return configureQueue(name, change, Duration.ZERO);
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change, Duration deadline) {
        return outcome(() -> {
            stored(name).settings = change.apply(stored(name).settings);
            return CompletableFuture.completedFuture(null);
        });
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name) {
        return deleteQueue(name, Duration.ZERO);
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name, Duration deadline) {
        return outcome(() -> CompletableFuture.completedFuture(queues.remove(name) != null));
    }

    @Override
    public NodeStatus status() {
        return status;
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline) {
        lastJoin = id + "@" + raftAddress + " within " + deadline;
        return outcome(() -> CompletableFuture.completedFuture(joined));
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, Duration deadline) {
        lastRemoved = id + (force ? " by force" : "");
        return outcome(() -> CompletableFuture.completedFuture(null));
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        return outcome(() -> CompletableFuture.completedFuture(null));
    }

    @Override
    public void awaitReady(Duration timeout) {}

    @Override
    public void addListener(NodeListener listener) {}

    @Override
    public void removeListener(NodeListener listener) {}

    @Override
    public void close() {}

    /** A handle on one queue. */
    private final class Handle<T> implements RaftQueue<T> {
        private final String name;
        private final PayloadCodec<T> codec;
        private final List<CompletableFuture<EncodedMessage>> waiters = new ArrayList<>();
        private boolean closed;

        Handle(String name, PayloadCodec<T> codec) {
            this.name = name;
            this.codec = codec;
        }

        private T decoded(EncodedMessage message) {
            try {
                return message == null ? null : codec.decode(message);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }

        private long store(T value) {
            try {
                Stored q = stored(name);
                EncodedPayload p = codec.encode(value);
                var m = new EncodedMessage(++q.lastId, p.bytes(), p.contentType(), p.headers(), Instant.now(), null);
                CompletableFuture<EncodedMessage> waiter;
                do {
                    waiter = q.waiting.poll();
                } while (waiter != null && waiter.isDone());
                if (waiter == null) {
                    q.messages.add(m);
                } else {
                    CompletableFuture<EncodedMessage> served = waiter;
                    takes.thenRun(() -> served.completeAsync(() -> m, THREADS));
                }
                return m.id();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public CompletableFuture<Long> sendAsync(T payload, SendOptions options) {
            return outcome(() -> CompletableFuture.completedFuture(store(payload)));
        }

        @Override
        public CompletableFuture<Long> sendAsync(T payload) {
            return sendAsync(payload, SendOptions.none());
        }

        @Override
        public CompletableFuture<List<Long>> sendAllAsync(Collection<? extends T> payloads) {
            return outcome(() -> {
                var ids = new ArrayList<Long>();
                payloads.forEach(p -> ids.add(store(p)));
                return CompletableFuture.completedFuture(ids);
            });
        }

        @Override
        public CompletableFuture<T> pollAsync() {
            return pollAsync(Duration.ZERO);
        }

        @Override
        public CompletableFuture<T> pollAsync(Duration wait) {
            return pollAsync(1, wait)
                    .thenApply(taken -> taken.messages().isEmpty()
                            ? null
                            : taken.messages().get(0).payload());
        }

        @Override
        public CompletableFuture<TakenMessages<T>> pollAsync(int max, Duration wait) {
            return outcome(() -> {
                if (closed) {
                    return CompletableFuture.failedFuture(new ClosedException("this handle is closed"));
                }
                if (wait.isZero()) {
                    return (--holdIn < 0 ? takes : CompletableFuture.<Void>completedFuture(null))
                            .thenApply(now -> new Taken(removeFirst(max)));
                }
                List<EncodedMessage> available = removeFirst(max);
                if (!available.isEmpty()) {
                    return CompletableFuture.completedFuture(new Taken(available));
                }
                var waiter = new CompletableFuture<EncodedMessage>();
                stored(name).waiting.add(waiter);
                waiters.add(waiter);
                CompletableFuture<TakenMessages<T>> result = waiter.thenApply(message -> new Taken(List.of(message)));
                result.whenComplete((m, t) -> waiter.cancel(false));
                return result.completeOnTimeout(new Taken(List.of()), wait.toMillis(), TimeUnit.MILLISECONDS);
            });
        }

        private List<EncodedMessage> removeFirst(int max) {
            synchronized (InMemoryNode.this) {
                var first = new ArrayList<EncodedMessage>();
                while (queues.containsKey(name)
                        && first.size() < max
                        && !stored(name).messages.isEmpty()) {
                    first.add(stored(name).messages.remove());
                }
                return first;
            }
        }

        /** Removed messages, which can be returned to the head of the queue. */
        private final class Taken implements TakenMessages<T> {
            private final List<EncodedMessage> messages;

            Taken(List<EncodedMessage> messages) {
                this.messages = messages;
            }

            @Override
            public List<Message<T>> messages() {
                return messages.stream().map(Handle.this::toMessage).toList();
            }

            @Override
            public CompletableFuture<Void> putBack() {
                return returns.thenRun(() -> {
                    synchronized (InMemoryNode.this) {
                        for (int i = messages.size() - 1; i >= 0; i--) {
                            stored(name).messages.addFirst(messages.get(i));
                        }
                    }
                });
            }
        }

        private Message<T> toMessage(EncodedMessage m) {
            return new Message<>(m.id(), decoded(m), m.contentType(), m.headers(), m.sentAt(), m.key());
        }

        @Override
        public List<Message<T>> poll(int max, Duration wait) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<MessageStatus<T>> inspect(Set<MessageState> states, long fromId, int limit) {
            return browse(Integer.MAX_VALUE).stream()
                    .filter(message -> message.id() >= fromId)
                    .limit(limit)
                    .map(message -> new MessageStatus<>(message, MessageState.READY, 0, null, null, null))
                    .toList();
        }

        // The remaining methods are tested on real nodes.

        @Override
        public Delivery<T> lease() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Delivery<T> lease(Duration wait) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Deliveries<T> lease(int max, Duration wait) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Delivery<T>> leaseAsync(Duration wait) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait, Duration lease) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<List<String>> settleAsync(Collection<String> receipts, Settlement settlement) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Worker subscribe(WorkerOptions options, Handler<T> handler) {
            throw new UnsupportedOperationException();
        }

        @Override
        public DeadLetters<T> deadLetters() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean delete(long id) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<Long> sendAll(Collection<? extends T> payloads, Function<? super T, SendOptions> options) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<List<Long>> sendAllAsync(
                Collection<? extends T> payloads, Function<? super T, SendOptions> options) {
            return sendAllAsync(payloads);
        }

        @Override
        public CompletableFuture<List<Long>> ackAsync(String receipt, Consumer<Sends> sends) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void configure(UnaryOperator<QueueSettings> change) {
            configureQueue(name, change).join();
        }

        @Override
        public RaftQueue<T> withTimeout(Duration deadline) {
            return this;
        }

        @Override
        public List<Message<T>> browse(int limit) {
            synchronized (InMemoryNode.this) {
                return stored(name).messages.stream()
                        .limit(limit)
                        .map(this::toMessage)
                        .toList();
            }
        }

        @Override
        public long size() {
            synchronized (InMemoryNode.this) {
                return stored(name).messages.size();
            }
        }

        @Override
        public long purge() {
            synchronized (InMemoryNode.this) {
                long n = stored(name).messages.size();
                stored(name).messages.clear();
                return n;
            }
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public long send(T payload) {
            return sendAsync(payload).join();
        }

        @Override
        public long send(T payload, SendOptions options) {
            return sendAsync(payload, options).join();
        }

        @Override
        public List<Long> sendAll(Collection<? extends T> payloads) {
            return sendAllAsync(payloads).join();
        }

        @Override
        public T poll() {
            return pollAsync().join();
        }

        @Override
        public T poll(Duration wait) {
            return pollAsync(wait).join();
        }

        @Override
        public T take() {
            return pollAsync(Duration.ofDays(1)).join();
        }

        @Override
        public Message<T> peek() {
            List<Message<T>> head = browse(1);
            return head.isEmpty() ? null : head.get(0);
        }

        @Override
        public BlockingQueue<T> asBlockingQueue() {
            return new LinkedBlockingQueue<>(
                    browse(Integer.MAX_VALUE).stream().map(Message::payload).toList());
        }

        @Override
        public void awaitReady(Duration timeout) {}

        /** Like a real handle: waiters fail, but a removal in flight still delivers its message. */
        @Override
        public void close() {
            List<CompletableFuture<EncodedMessage>> ended;
            synchronized (InMemoryNode.this) {
                closed = true;
                closedHandles++;
                ended = waiters.stream().filter(stored(name).waiting::remove).toList();
            }
            ended.forEach(waiter -> waiter.completeExceptionally(new ClosedException("this handle is closed")));
        }
    }
}
