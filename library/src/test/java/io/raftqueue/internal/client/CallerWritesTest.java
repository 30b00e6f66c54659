package io.raftqueue.internal.client;

import static io.raftqueue.internal.client.LaneFixture.SEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.backend.CallbackCarrier;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import io.raftqueue.internal.model.protocol.ClientRequest.Fence;
import io.raftqueue.internal.model.protocol.ClientRequest.GetStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which requests their caller writes, so that they wake no thread and need no check of an idle connection. */
class CallerWritesTest {
    private static final Command ACK = new DeliveryCommand.Ack("q", 1, LaneFixture.DELIVERY);
    private static final Command LEASE = new DeliveryCommand.Lease("q", 1, 0, 0, 7);
    private static final Result DONE = new Result.Done();

    private final String name = UUID.randomUUID().toString();
    private final AtomicBoolean callerWrote = new AtomicBoolean();
    private final ManualClock time = new ManualClock();

    /** A write reads the time to start its timeout. */
    private final Clock seesWrites = new ForwardingClock(time) {
        @Override
        public long nanoTime() {
            if (isIn(Thread.currentThread().getStackTrace(), Standby.class)) {
                callerWrote.compareAndSet(false, !ClientThreads.isRequestThread());
            }
            return super.nanoTime();
        }
    };

    private final long deadline = time.nanoTime() + Duration.ofHours(1).toNanos();
    private final ScriptedServer first = new ScriptedServer();
    private final ScriptedServer second = new ScriptedServer();
    private final RemoteBackend client = new RemoteBackend(
            name,
            Duration.ofHours(1),
            ServerAddresses.parse(List.of(first.address(), second.address())).all(),
            null,
            FixedToken.NONE,
            seesWrites);
    private final Semaphore callbackMayReturn = new Semaphore(0);

    @BeforeEach
    void openSession() throws Exception {
        var sent = submit(SEND);
        first.next(Fence.class).respond(DONE);
        first.next(Apply.class).respond(DONE);
        sent.get();
        awaitReaders();
    }

    @AfterEach
    void close() {
        callbackMayReturn.release();
        time.advance(Duration.ofNanos(client.beginShutdown() - time.nanoTime()));
        client.close();
        first.close();
        second.close();
    }

    private static boolean isIn(StackTraceElement[] stack, Class<?> type) {
        return Stream.of(stack).anyMatch(frame -> frame.getClassName().equals(type.getName()));
    }

    /** Waits until each thread of the lane has become a reader, has left, or is blocked in a callback. */
    private void awaitReaders() {
        await().until(() -> Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().contains(name))
                .map(Map.Entry::getValue)
                .filter(stack -> isIn(stack, RequestSender.class))
                .allMatch(stack -> isIn(stack, Standby.class) || isIn(stack, Semaphore.class)));
    }

    /** Submits the commands together, and returns the result of the last. */
    private CompletableFuture<Result> submit(Command... commands) {
        callerWrote.set(false);
        List<CompletableFuture<Result>> results = new ArrayList<>();
        client.joinAcks(
                () -> Stream.of(commands).forEach(each -> results.add(client.submit(each, deadline, late -> {}))));
        return results.get(commands.length - 1);
    }

    /** Returns whether the caller wrote the request. */
    private boolean roundTrip(Command... commands) throws Exception {
        var last = submit(commands);
        var received = first.next(Apply.class);
        assertThat(received.request.batch().commands()).hasSameSizeAs(commands);
        received.respond(Stream.of(commands).map(each -> DONE).toArray(Result[]::new));
        last.get();
        awaitReaders();
        return callerWrote.get();
    }

    /** Leaves a reader in the callback of a send. The future completes when the callback ends. */
    private CompletableFuture<Void> blockAReader() throws InterruptedException {
        var ended = new CompletableFuture<Void>();
        Runnable callback = () -> {
            callbackMayReturn.acquireUninterruptibly();
            ended.complete(null);
        };
        var unused = submit(SEND)
                .thenApply(sent ->
                        ((CallbackCarrier) Thread.currentThread()).tryCarry(callback, Runnable::run, dropped -> {}));
        first.next(Apply.class).respond(DONE);
        await().until(callbackMayReturn::hasQueuedThreads);
        return ended;
    }

    @Test
    void sendThatOvertakesACallbackIsWrittenForTheSecondReader() throws Exception {
        var callback = blockAReader();
        assertThat(roundTrip(SEND)).as("the only reader is busy").isFalse();
        var opensAnotherConnection = client.readBarrier(deadline);
        first.next(GetStats.class).respond();
        opensAnotherConnection.get();

        for (int round = 0; round < 3; round++) {
            callbackMayReturn.release();
            callback.get();
            awaitReaders();
            callback = blockAReader();

            assertThat(roundTrip(SEND)).isTrue();
        }
    }

    @Test
    void workerWritesEachAckWithItsLease() throws Exception {
        assertThat(roundTrip(ACK, LEASE)).isTrue();
        assertThat(roundTrip(ACK, LEASE)).isTrue();
        assertThat(roundTrip(ACK)).as("its lease may follow").isFalse();
    }

    @Test
    void ackAndLeaseOfACallerFailOverUnderTheSameNumbers() throws Exception {
        var leased = submit(ACK, LEASE);
        assertThat(callerWrote).isTrue();
        var attempt = first.next(Apply.class);

        attempt.lose();

        var retry = second.next(Apply.class);
        assertThat(retry.envelope).isEqualTo(attempt.envelope);
        retry.respond(DONE, DONE);
        assertThat(leased.get()).isEqualTo(DONE);
    }
}
