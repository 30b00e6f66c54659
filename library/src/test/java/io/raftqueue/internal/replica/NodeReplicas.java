package io.raftqueue.internal.replica;

import io.raftqueue.ClosedException;
import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.replica.runtime.Replica;
import io.raftqueue.internal.replica.status.PublishedStatus;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Exposes the members of a {@link SimulatedNodes} cluster as {@link Replica}s, for multithreaded tests of the layer
 * above. One thread runs the simulation at {@link #SPEED} times real time, so a slow handler holds its messages across
 * space reclamation.
 */
public final class NodeReplicas implements AutoCloseable {
    static final int SPEED = 20;
    private static final int STEP_MILLIS = 10;

    private final SimulatedNodes nodes;
    private final NodeDelivery delivery;
    private final LinkedBlockingQueue<Runnable> calls = new LinkedBlockingQueue<>();
    private final Map<SimulatedMember, PublishedStatus> boards = new ConcurrentHashMap<>();
    private final Thread engine = new Thread(this::play, "nodes");
    private volatile boolean over;

    public NodeReplicas(long seed, int voters) {
        nodes = new SimulatedNodes(seed);
        delivery = new NodeDelivery(nodes, nodes.random);
        nodes.found(voters);
        while (nodes.serving() == null) {
            step();
        }
        engine.setDaemon(true);
        engine.start();
    }

    private void play() {
        long began = System.nanoTime();
        long nodesBegan = nodes.now;
        while (!over) {
            try {
                Runnable call = calls.poll(100, TimeUnit.MICROSECONDS);
                while (call != null) {
                    call.run();
                    call = calls.poll();
                }
            } catch (InterruptedException e) {
                return;
            }
            if ((System.nanoTime() - began) * SPEED >= nodes.now - nodesBegan) {
                step();
            } else {
                delivery.all();
            }
        }
    }

    private void step() {
        nodes.advance(STEP_MILLIS);
        delivery.all();
        for (SimulatedMember m : nodes.members) {
            if (m.up) {
                boards.computeIfAbsent(m, member -> new PublishedStatus(new CoreStatusSource(member.core)))
                        .post(m.now(), false);
            }
        }
    }

    /** Returns the violations found so far. */
    public List<String> verdicts() {
        return CompletableFuture.supplyAsync(() -> List.copyOf(nodes.verdicts), calls::add)
                .join();
    }

    /** Returns the member with this zero-based index. */
    public Replica replica(int member) {
        return new One(nodes.members.get(member));
    }

    @Override
    public void close() throws InterruptedException {
        over = true;
        engine.join();
    }

    private final class One implements Replica {
        private final SimulatedMember member;
        private final List<Consumer<String>> arrivals = new CopyOnWriteArrayList<>();
        private volatile boolean closed;

        One(SimulatedMember member) {
            this.member = member;
            member.arrivals = queue -> arrivals.forEach(listener -> listener.accept(queue));
        }

        private long patience(long nanos) {
            return (nanos - System.nanoTime()) * SPEED;
        }

        private <V> CompletableFuture<V> call(Consumer<CompletableFuture<V>> way) {
            CompletableFuture<V> caller = new CompletableFuture<>();
            calls.add(() -> {
                if (closed) {
                    caller.completeExceptionally(new ClosedException("not applied: " + member.name + " is closed"));
                } else {
                    way.accept(caller);
                    member.dirty = true;
                }
            });
            return caller;
        }

        @Override
        public String id() {
            return member.name;
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos) {
            return submit(command, deadlineNanos, late -> {});
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            return call(caller -> member.submit(command, caller, late, patience(deadlineNanos)));
        }

        @Override
        public CompletableFuture<Void> readBarrier(long deadlineNanos) {
            return call(caller -> member.read(caller, patience(deadlineNanos)));
        }

        @Override
        public QueueFigures figures(String queue) {
            return member.core.stored.of(queue);
        }

        @Override
        public List<QueueFigures> allFigures() {
            return member.core.stored.all();
        }

        @Override
        public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
            return call(caller -> {
                QueueFigures figures = figures(queue);
                QueueState state = member.core.state();
                caller.complete(new Messages(
                        figures == null ? 0 : figures.uid(),
                        state.messages(queue, states, fromId, limit),
                        state.time(),
                        Map.of()));
            });
        }

        @Override
        public long secret() {
            return member.core.stored.secret();
        }

        @Override
        public MessageBody body(long queueUid, long id) {
            byte[] stored = this.<byte[]>call(caller -> caller.complete(member.core.log.body(queueUid, id)))
                    .join();
            if (stored == null) {
                throw new IllegalStateException("message " + id + " is no longer stored");
            }
            return MessageCodec.decode(stored);
        }

        @Override
        public MessageBody bodyAtHand(long queueUid, long id) {
            byte[] stored = member.core.log.bodyAtHand(queueUid, id);
            return stored == null ? null : MessageCodec.decode(stored);
        }

        @Override
        public void onArrival(Consumer<String> listener) {
            arrivals.add(listener);
        }

        @Override
        public NodeStatus status() {
            return boards.get(member).status();
        }

        @Override
        public void askToJoin(String raftAddress) {
            throw new UnsupportedOperationException("joins are not simulated");
        }

        @Override
        public CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos) {
            throw new UnsupportedOperationException("joins are not simulated");
        }

        @Override
        public CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos) {
            throw new UnsupportedOperationException("removals are not simulated");
        }

        @Override
        public CompletableFuture<Void> snapshot() {
            return call(caller -> member.core.snapshots.take().thenRun(() -> caller.complete(null)));
        }

        /** Closes only the session. The member keeps running, as if restarted on the same directory. */
        @Override
        public void close() {
            CompletableFuture.runAsync(
                            () -> {
                                closed = true;
                                member.core.session.close(
                                        () -> new ClosedException("not applied: " + member.name + " is closed"),
                                        "the node was closed");
                            },
                            calls::add)
                    .join();
        }
    }
}
