package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.blockRaftThread;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onRaftThread;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.jgroups.protocols.raft.Role.Follower;

import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Closing and failing both complete a node's calls. When they race, each call must complete exactly once. */
class ClosingWhileFailingTest {
    private static final int CALLS = 50_000;
    private static final int ROUNDS = 20;
    private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(50);

    @TempDir
    Path directory;

    private final AtomicInteger failures = new AtomicInteger();
    private final AtomicInteger lateResults = new AtomicInteger();
    private final CompletableFuture<Void> disk = new CompletableFuture<>();
    private RaftHandle handle;

    @AfterEach
    void unblockAndAwaitClose() {
        disk.complete(null);
        await().atMost(Duration.ofSeconds(50))
                .until(() -> Threads.named("raftqueue-close-hanging").isEmpty());
    }

    /** Starts one of three members without its peers, so that every call waits. */
    private RunningReplica startWithoutQuorum() {
        String address = ReplicasFixture.freeAddresses(1).get(0);
        return ReplicasFixture.start(
                "node01",
                directory,
                new Begin.Members(List.of(
                        "node01=" + address,
                        "node02=localhost:" + FreePorts.one(),
                        "node03=localhost:" + FreePorts.one())),
                address,
                List.of(onFailure(cause -> failures.incrementAndGet())));
    }

    private static boolean isStopping() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .anyMatch(frame -> frame.getClassName().equals(RaftThread.class.getName())
                        && frame.getMethodName().equals("stop"));
    }

    @Test
    void eachCallCompletesOnce() throws Exception {
        RunningReplica replica = startWithoutQuorum();
        List<CompletableFuture<Result>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            calls.add(replica.submit(
                    new Command.Purge(QUEUE),
                    deadlineIn(Duration.ofHours(1)),
                    result -> lateResults.incrementAndGet()));
        }
        CompletableFuture<Void> started = new CompletableFuture<>();
        onRaftThread(replica, () -> {
            started.complete(null);
            await().pollInterval(Duration.ofMillis(1)).until(ClosingWhileFailingTest::isStopping);
            throw new IllegalStateException("broken while it is being closed");
        });
        started.get(60, TimeUnit.SECONDS);
        CompletableFuture.runAsync(replica::crash, Threads::startDaemon).get(60, TimeUnit.SECONDS);

        assertThat(calls).allMatch(CompletableFuture::isDone);
        assertThatThrownBy(calls.get(0)::join).hasCauseInstanceOf(RaftQueueException.class);
        assertThat(lateResults).hasValue(0);
        assertThat(failures).hasValue(1);
    }

    @Test
    void callThatFailsTheNodeCompletes() throws Exception {
        RunningReplica replica = startStandalone("node01", directory);
        replica.submit(new Command.Send(QUEUE, body("a")), deadlineIn(Duration.ofMinutes(1)))
                .join();
        CompletableFuture<QueueBackend.Messages> call = replica.messages(
                QUEUE,
                new AbstractSet<StoredState>() {
                    @Override
                    public Iterator<StoredState> iterator() {
                        throw new IllegalStateException("broken");
                    }

                    @Override
                    public int size() {
                        return 1;
                    }
                },
                0,
                1);
        await().until(() -> replica.status().role() == Role.SHUTDOWN);
        CompletableFuture.runAsync(replica::crash, Threads::startDaemon).get(60, TimeUnit.SECONDS);
        assertThat(call).isCompletedExceptionally();
    }

    @Test
    void closeReturnsWhileDiskHangsAndFinishesLater() throws Exception {
        RunningReplica replica = startWithoutQuorum();
        CompletableFuture<Void> call = replica.readBarrier(deadlineIn(Duration.ofHours(1)));
        blockRaftThread(replica, disk);
        try {
            CompletableFuture.runAsync(
                            () -> {
                                replica.close(false, CLOSE_TIMEOUT);
                                replica.close();
                            },
                            Threads::startDaemon)
                    .get(20, TimeUnit.SECONDS);
            assertThatThrownBy(this::startWithoutQuorum).hasMessageContaining("in use");
        } finally {
            disk.complete(null);
        }
        assertThatThrownBy(call::join).hasCauseInstanceOf(RaftQueueException.class);
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).contains("in use"))
                .until(() -> {
                    startWithoutQuorum().crash();
                    return true;
                });
    }

    /** A concurrent caller must see a failure, not a closed node. */
    @Test
    @Tag("gate")
    void callRacingWithFailureReportsFailure() {
        Set<Class<?>> exceptionTypes = ConcurrentHashMap.newKeySet();
        for (int round = 0; round < ROUNDS; round++) {
            RunningReplica replica = ReplicasFixture.start(
                    "node01",
                    directory.resolve("round" + round),
                    new Begin.AwaitJoin(),
                    ReplicasFixture.freeAddresses(1).get(0),
                    List.of());
            CompletableFuture<?> caller = CompletableFuture.runAsync(
                    () -> {
                        // If the Raft thread is late, this loop reaches the limit of waiting calls first.
                        Throwable failure;
                        do {
                            failure = replica.readBarrier(deadlineIn(Duration.ofMinutes(1)))
                                    .handle((done, e) -> e)
                                    .getNow(null);
                        } while (failure == null || failure instanceof OverloadedException);
                        exceptionTypes.add(failure.getClass());
                    },
                    Threads::startDaemon);
            onRaftThread(replica, () -> {
                throw new IllegalStateException("broken while it is called");
            });
            caller.join();
            replica.crash();
        }
        assertThat(exceptionTypes).containsExactly(NodeFailedException.class);
    }

    /** An application may retry indefinitely, and other nodes in the JVM need the heap. */
    @Test
    void callsToFailedNodeReportCauseAndLeakNoHeap() {
        RunningReplica replica = startStandalone("node01", directory);
        onRaftThread(replica, () -> {
            throw new IllegalStateException("broken");
        });
        await().until(() -> replica.status().role() == Role.SHUTDOWN);
        assertThat(lastOfMany(replica)).isInstanceOf(NodeFailedException.class);
        assertThat(CoreProbe.heapInFlight(replica.core)).isZero();
        replica.crash();
    }

    private static Throwable lastOfMany(RunningReplica replica) {
        var send = new Command.Send(QUEUE, body("a"));
        CompletableFuture<Result> last = new CompletableFuture<>();
        for (int i = 0; i <= OpenCalls.MAX_WAITING; i++) {
            last = replica.submit(send, deadlineIn(Duration.ofMinutes(1)));
        }
        return failureOf(last);
    }

    /** The leader may still carry out the change. */
    @Test
    void forwardedMembershipChangeHasUnknownOutcome() {
        try (var cluster = new ReplicasFixture(directory, 3)) {
            int follower = cluster.follower();
            RunningReplica via = cluster.replica(follower);
            await().until(via::hasLeader);
            CompletableFuture<?> join =
                    via.join("node04", ReplicasFixture.freeAddresses(1).get(0), deadlineIn(Duration.ofMinutes(1)));
            CompletableFuture.runAsync(() -> {}, CoreProbe.environment(via.core).raftThread()::accept)
                    .join(); // the request has been sent
            cluster.kill(follower);
            assertThatThrownBy(join::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        }
    }

    /** Once {@code close} returns, the application must see this node as stopped, although its disk still hangs. */
    private RunningReplica startWithHangingDisk() {
        RunningReplica replica = startStandalone("hanging", directory);
        handle = replica.unwrap(RaftHandle.class, Runnable::run);
        replica.readBarrier(deadlineIn(Duration.ofMinutes(1))).join();
        blockRaftThread(replica, disk);
        return replica;
    }

    /** A backup waits for such a snapshot without a deadline. */
    @Test
    @Timeout(60)
    void callWithoutDeadlineFails() {
        RunningReplica replica = startWithHangingDisk();
        CompletableFuture<Void> snapshot = replica.snapshot();

        replica.close(false, CLOSE_TIMEOUT);

        assertThat(snapshot).isCompletedExceptionally();
    }

    @Test
    @Timeout(60)
    void callReportedAsNotAppliedNeverStarts() {
        RunningReplica replica = startWithHangingDisk();
        var call = new OpenCall<Void>(
                new CompletableFuture<>(), ignored -> {}, 0, true, deadlineIn(Duration.ofMinutes(1)), 0);
        replica.core.calls().admit(call);

        replica.close(false, CLOSE_TIMEOUT);

        assertThat(call.caller).isCompletedExceptionally();
        assertThat(call.begin()).isFalse();
    }

    /** Otherwise the application would continue leader-only work alongside the next leader. */
    @Test
    @Timeout(60)
    void roleListenerIsNotifiedOfStepDown() {
        RunningReplica replica = startWithHangingDisk();
        List<org.jgroups.protocols.raft.Role> roles = new CopyOnWriteArrayList<>();
        handle.addRoleListener(roles::add);

        replica.close(false, CLOSE_TIMEOUT);

        assertThat(roles).containsExactly(Follower);
        unblockAndAwaitClose();
        assertThat(roles).containsExactly(Follower);
    }
}
