package io.raftqueue.internal.node;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.CodecException;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeListener;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.RaftQueueException.Retry;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the queue's methods and the threads on which they complete. */
class ReplicatedQueueTest extends AccessModesTestBase {
    ReplicatedQueueTest(AccessMode mode) {
        super(mode);
    }

    @Test
    void idsGrowAndMessagesLeaveInOrder() {
        assertThat(queue.send("a")).isEqualTo(1);
        assertThat(queue.sendAll(List.of("b", "c"))).containsExactly(2L, 3L);
        assertThat(queue.size()).isEqualTo(3);
        assertThat(List.of(queue.poll(), queue.poll(), queue.poll())).containsExactly("a", "b", "c");
        assertThat(queue.poll()).isNull();
        assertThat(queue.send("d")).isEqualTo(4);
    }

    @Test
    void anEmptyBatchSendsNothing() {
        assertThat(queue.sendAll(List.of())).isEmpty();
        assertThat(fixture.node.queues()).isEmpty();
    }

    @Test
    void batchRejectionNamesTheOffendingMessage() {
        queue.send("first", SendOptions.none().key("k"));
        assertSecondIsRejected(
                SendOptions.none().key("k"),
                "the key of message 2 of the batch belongs to a message with different content");
        assertSecondIsRejected(
                SendOptions.none().delay(Duration.ofHours(2)).timeToLive(Duration.ofHours(1)),
                "message 2 of the batch would expire");
        assertSecondIsRejected(
                SendOptions.none().header("h", "x".repeat(70_000)),
                "the headers and content type of message 2 of the batch");
        assertThatThrownBy(() -> queue.sendAll(List.of("a", "x".repeat(2 << 20))))
                .hasMessageStartingWith("message 2 of the batch for queue ");
        assertThat(queue.size()).isEqualTo(1);
    }

    private void assertSecondIsRejected(SendOptions options, String expected) {
        assertThatThrownBy(() -> queue.sendAll(
                        List.of("a", "b", "c"), payload -> payload.equals("b") ? options : SendOptions.none()))
                .hasMessageContaining(expected);
    }

    @Test
    void asynchronousSendsOfOneCallerKeepTheirOrder() {
        var sends = messages(500).stream().map(queue::sendAsync).toList();
        List<Long> ids = sends.stream().map(CompletableFuture::join).toList();
        assertThat(ids).isSorted().doesNotHaveDuplicates();
        for (int i = 0; i < 500; i++) {
            assertThat(queue.poll()).isEqualTo("m" + i);
        }
    }

    @Test
    void dependentsNeverRunOnTheEngineAndMayCallTheQueueAndWait() {
        var threads = new CopyOnWriteArrayList<Thread>();
        List<CompletableFuture<String>> chains = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            chains.add(queue.sendAsync("m" + i).thenApply(id -> {
                threads.add(Thread.currentThread());
                return queue.sendAsync("n" + id).thenApply(again -> "" + again).join() + queue.poll();
            }));
        }
        chains.forEach(CompletableFuture::join);
        assertThat(threads).doesNotContain(replica.thread);
    }

    @Test
    void browsingRemovesNothing() {
        queue.sendAll(List.of("a", "b", "c"));
        Message<String> head = queue.peek();
        assertThat(head.id()).isEqualTo(1);
        assertThat(head.payload()).isEqualTo("a");
        assertThat(head.contentType()).isEqualTo("text/plain; charset=utf-8");
        assertThat(head.sentAt()).isBetween(Instant.now().minusSeconds(60), Instant.now());
        assertThat(queue.browse(2)).extracting(Message::payload).containsExactly("a", "b");
        assertThat(queue.browse(0)).isEmpty();
        assertThat(queue.browse(Integer.MAX_VALUE)).hasSize(3);
        assertThat(queue.size()).isEqualTo(3);
        assertThatThrownBy(() -> queue.browse(-1)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void headersAndKeyComeBack() {
        queue.send("a", SendOptions.none().key("k-1").header("trace", "17"));
        Message<String> head = queue.peek();
        assertThat(head.headers()).isEqualTo(Map.of("trace", "17"));
        assertThat(head.key()).isEqualTo("k-1");
    }

    @Test
    void purgeReturnsTheCount() {
        assertThat(queue.purge()).isZero();
        queue.sendAll(List.of("a", "b"));
        assertThat(queue.purge()).isEqualTo(2);
        assertThat(queue.peek()).isNull();
    }

    @Test
    void limitsAreStatedAndNothingIsSentBeyondThem() {
        mode.assumeMember("the server enforces a client's batch limit");
        String large = "x".repeat(1_001);
        assertThatThrownBy(() -> queue.send(large))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("1001 bytes, more than the limit of 1000");
        assertThatThrownBy(() -> queue.sendAsync(large).join()).hasCauseInstanceOf(MessageTooLargeException.class);
        assertThatThrownBy(() -> queue.sendAll(
                        List.of("x".repeat(1_000), "x".repeat(1_000), "x".repeat(1_000), "x".repeat(1_000), "y")))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("nothing was sent");
        assertThatThrownBy(() -> queue.send("a", SendOptions.none().header("h", "x".repeat(70_000))))
                .isInstanceOf(MessageTooLargeException.class);
        assertThat(queue.size()).isZero();
        assertThat(queue.send("x".repeat(1_000))).isEqualTo(1);
    }

    @Test
    void queueNamesAreChecked() {
        for (String name : List.of("", "a b", "a/b", "ä", "x".repeat(129))) {
            assertThatThrownBy(() -> fixture.queue(name, PayloadCodec.string()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageStartingWith("queue name \"" + name + "\" is not usable");
        }
        fixture.queue("A-z_0.9", PayloadCodec.string()).send("a");
    }

    @Test
    void twoLimitsSetAtOnceBothHold() {
        fixture.node.configureQueue("orders", new QueueSettings(7, 7)).join();
        replica.hold();
        var messages = fixture.node.configureQueue("orders", now -> now.maxMessages(5));
        var bytes = fixture.node.configureQueue("orders", now -> now.maxBytes(100));
        replica.release();
        messages.join();
        bytes.join();
        assertThat(stats().settings()).isEqualTo(new QueueSettings(5, 100));
    }

    /** Each change is valid against the settings that its caller saw. */
    @Test
    void oneOfTwoConflictingChangesIsRejected() {
        fixture.node.configureQueue("orders", new QueueSettings(7, 7)).join();
        replica.hold();
        var delay = fixture.node.configureQueue("orders", now -> now.delay(Duration.ofSeconds(5)));
        var ttl = fixture.node.configureQueue("orders", now -> now.timeToLive(Duration.ofSeconds(3)));
        replica.release();
        await().until(() -> delay.isDone() && ttl.isDone());
        assertThat(delay.isCompletedExceptionally()).isNotEqualTo(ttl.isCompletedExceptionally());
        assertThatThrownBy((delay.isCompletedExceptionally() ? delay : ttl)::join)
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("nothing was changed");
    }

    @Test
    void settingsChangeWaitsForUnknownFormatLevel() {
        replica.formatLevelUnknown();
        var pausing = fixture.node.configureQueue("orders", settings -> settings.paused(true));
        await().pollDelay(Duration.ofMillis(100)).until(() -> !pausing.isDone());
        replica.formatLevel(CommandCodec.LEVEL_5);
        pausing.join();
        assertThat(stats().settings().paused()).isTrue();
    }

    @Test
    void aPlainSendDoesNotPassAnEarlierSendOfItsCaller() {
        replica.formatLevelUnknown();
        var first = queue.sendAsync("a", SendOptions.none().key("A-1"));
        var second = queue.sendAsync("b");
        replica.formatLevel(CommandCodec.LEVEL);
        assertThat(List.of(first.join(), second.join())).containsExactly(1L, 2L);
    }

    @Test
    void submitErrorFailsOnlyItsCommand() {
        mode.assumeMember("a client receives the error from its server");
        replica.failingCommand.set(SendingCommand.SendEach.class);
        assertThatThrownBy(() -> queue.send("a", SendOptions.none().key("A-1"))).isInstanceOf(StackOverflowError.class);
        assertThat(queue.send("b", SendOptions.none().key("A-2"))).isEqualTo(1);
    }

    @Test
    void keyedSendIsRejectedWithAnOldMember() {
        mode.assumeMember("a client requires that all members support its commands");
        replica.formatLevel(1);
        RaftQueue<String> shortTimeout = queue.withTimeout(Duration.ofMillis(50));
        assertThatThrownBy(() -> shortTimeout.send("a", SendOptions.none().key("A-1")))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("not every member");
        var waits = queue.sendAsync("a", SendOptions.none().key("A-1"));
        fixture.close();
        assertThatThrownBy(waits::join).hasCauseInstanceOf(RaftQueueException.class);
    }

    @Test
    void newSettingsAreRejectedWithAnOldMember() {
        mode.assumeMember("a client requires that all members support its commands");
        replica.formatLevel(1);
        queue.configure(settings -> settings.maxMessages(5));
        assertThatThrownBy(() ->
                        queue.configure(settings -> settings.maxMessages(6).paused(true)))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("not every member");
        assertThat(stats().settings()).isEqualTo(new QueueSettings(5, 0));
    }

    @Test
    void fullQueueRejectsAndNotifiesListeners() {
        mode.assumeMember("a client does not name the leader");
        List<String> full = new CopyOnWriteArrayList<>();
        fixture.node.addListener(new NodeListener() {
            @Override
            public void queueFull(String name) {
                full.add(name);
            }
        });
        fixture.node.configureQueue("orders", new QueueSettings(2, 0)).join();
        queue.sendAll(List.of("a", "b"));
        assertThatThrownBy(() -> queue.send("c"))
                .isInstanceOfSatisfying(
                        QueueFullException.class, e -> assertThat(e.retry()).isEqualTo(Retry.NOT_APPLIED))
                .hasMessageContaining(
                        "queue orders is full: it holds 2 messages (2 ready, 0 leased, 0 delayed; maxMessages 2)")
                .hasMessageContaining("leader node01");
        await().until(() -> full.equals(List.of("orders")));
        assertThat(queue.poll()).isEqualTo("a");
        queue.send("c");
    }

    @Test
    void fullTenantNotifiesTheListenersOfTheSender() {
        List<String> full = new CopyOnWriteArrayList<>();
        queue.node().addListener(new NodeListener() {
            @Override
            public void queueFull(String name) {
                full.add(name);
            }
        });
        queue.changeSettings(Map.of("tenantMaxMessages", "1"));
        SendOptions acme = SendOptions.none().tenant("acme");
        queue.send("a", acme);

        assertThatThrownBy(() -> queue.send("b", acme)).hasMessageContaining("tenant acme of queue orders is full");

        await().until(() -> full.equals(List.of("orders")));
    }

    @Test
    void settingsOfTwoLimitsLeaveTheOthers() {
        fixture.node
                .configureQueue("orders", now -> now.delay(Duration.ofSeconds(5)))
                .join();
        fixture.node.configureQueue("orders", new QueueSettings(7, 0)).join();
        assertThat(stats().settings())
                .isEqualTo(QueueSettings.DEFAULTS.delay(Duration.ofSeconds(5)).maxMessages(7));

        fixture.node
                .configureQueue("orders", QueueSettings.DEFAULTS.maxBytes(9))
                .join();
        assertThat(stats().settings()).isEqualTo(QueueSettings.DEFAULTS.maxBytes(9));
    }

    @Test
    void aMessageThatCannotBeDecodedIsNeverDropped() {
        queue.send("no json");
        RaftQueue<Integer> numbers = fixture.queue("orders", Integer.class);
        assertThatThrownBy(numbers::peek).isInstanceOf(CodecException.class);
        assertThat(numbers.size()).isEqualTo(1);
        assertThatThrownBy(numbers::poll)
                .isInstanceOfSatisfying(CodecException.class, e -> {
                    assertThat(e.undecoded().id()).isEqualTo(1);
                    assertThat(e.undecoded().contentType()).isEqualTo("text/plain; charset=utf-8");
                    assertThat(e.undecoded().payload()).asString().isEqualTo("no json");
                    assertThat(e.retry()).isEqualTo(Retry.USELESS);
                })
                .hasMessageContaining("message 1 of queue orders")
                .hasMessageContaining("see undecoded()");
        queue.send("again no json");
        assertThatThrownBy(() -> numbers.pollAsync().join()).hasCauseInstanceOf(CodecException.class);
    }

    @Test
    void aCodecThatGivesNullDropsNothing() {
        RaftQueue<String> broken = fixture.queue("orders", new PayloadCodec<>() {
            @Override
            public @Nullable EncodedPayload encode(String value) {
                return value.isEmpty()
                        ? null
                        : new EncodedPayload(value.getBytes(StandardCharsets.UTF_8), "text/plain");
            }

            @Override
            public @Nullable String decode(EncodedMessage message) {
                return null;
            }
        });
        assertThatThrownBy(() -> broken.send(""))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("nothing was sent");
        broken.send("kept");
        assertThatThrownBy(broken::poll)
                .isInstanceOfSatisfying(
                        CodecException.class,
                        e -> assertThat(e.undecoded().payload()).asString().isEqualTo("kept"));
    }

    @Test
    void codecErrorFailsTheCallAndKeepsThePayload() {
        // Other JVM languages may throw a plain Error for "not implemented".
        List<Error> errors = List.of(
                new NoClassDefFoundError("Order"),
                new StackOverflowError(),
                new AssertionError(),
                new ServiceConfigurationError("no provider"),
                new Error("not implemented"));
        for (Error error : errors) {
            RaftQueue<String> broken = fixture.queue(
                    "orders", PayloadCodec.of("text/plain", text -> text.getBytes(StandardCharsets.UTF_8), bytes -> {
                        throw error;
                    }));
            broken.send("kept");
            broken.send("kept");
            CompletableFuture<String> later = broken.pollAsync();
            await().until(later::isDone);
            for (CompletableFuture<String> call :
                    List.of(later, CompletableFuture.supplyAsync(broken::poll, Threads::startDaemon))) {
                assertThatThrownBy(call::join)
                        .cause()
                        .isInstanceOfSatisfying(
                                CodecException.class,
                                e -> assertThat(e.undecoded().payload())
                                        .asString()
                                        .isEqualTo("kept"));
            }
        }
    }

    @Test
    void unencodablePayloadIsNotSent() {
        RaftQueue<Object> objects = fixture.queue("objects", Object.class);
        assertThatThrownBy(() -> objects.send(new Object()))
                .isInstanceOfSatisfying(
                        CodecException.class, e -> assertThat(e.undecoded()).isNull())
                .hasMessageContaining("nothing was sent");
        assertThat(objects.size()).isZero();
    }

    @Test
    void anInterruptDoesNotCutASendShort() {
        Thread.currentThread().interrupt();
        assertThat(queue.send("a")).isEqualTo(1);
        assertThat(Thread.interrupted()).isTrue();
    }

    /** Otherwise the message would have to be returned, and others might overtake it. */
    @Test
    void aThreadThatWasInterruptedBeforeTakesNothing() {
        queue.send("a");
        replica.hold();
        Thread.currentThread().interrupt();
        assertThatThrownBy(queue::take).isInstanceOf(InterruptedException.class);
        Thread.currentThread().interrupt();
        assertThatThrownBy(queue::lease).isInstanceOf(InterruptedException.class);
        assertThat(replica.heldCommands()).isZero();
        replica.release();
    }

    @Test
    void statsReflectTheState() {
        queue.sendAll(List.of("aa", "bb", "cc"));
        queue.poll();
        QueueStats stats = stats();
        assertThat(stats.depth()).isEqualTo(2);
        assertThat(stats.bytes()).isEqualTo(4);
        assertThat(stats.sent()).isEqualTo(3);
        assertThat(stats.taken()).isEqualTo(1);
        assertThat(stats.settings()).isEqualTo(QueueSettings.DEFAULTS);
        assertThat(fixture.node.queueStats("nowhere")).isNull();

        queue.pollAsync(1, LONG).join().putBack().join();
        queue.purge();
        assertThat(stats()).extracting(QueueStats::putBack, QueueStats::purged).containsExactly(1L, 2L);
    }

    @Test
    void aDeletedQueueIsGone() {
        assertThat(fixture.node.deleteQueue("orders").join()).isFalse();
        queue.send("a");
        assertThat(fixture.node.deleteQueue("orders").join()).isTrue();
        assertThat(fixture.node.queues()).isEmpty();
        assertThat(queue.poll()).isNull();
    }

    @Test
    void withTimeoutSharesTheHandle() {
        queue.size(); // a client connects
        RaftQueue<String> shortTimeout = queue.withTimeout(Duration.ofSeconds(4));
        shortTimeout.send("a");
        assertThat(queue.poll()).isEqualTo("a");
        shortTimeout.close();
        assertThatThrownBy(queue::poll).hasMessageContaining("this handle of queue orders is closed");
        assertThatThrownBy(() -> queue.withTimeout(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void linearizableReadsFailWithoutALeader() {
        mode.assumeMember("a client retries until its timeout");
        queue.send("a");
        replica.leaderless(true);

        assertEachThrows(
                NoLeaderException.class,
                queue::size,
                queue::peek,
                () -> queue.browse(1),
                () -> queue.inspect(Set.of(MessageState.READY), 0, 1),
                () -> queue.find(1),
                () -> queue.find("name"),
                queue::consumers,
                queue::settings,
                queue.deadLetters()::size,
                () -> queue.deadLetters().browseMoved(1),
                () -> queue.deadLetters().requeue(1, "edited"));
    }

    @Test
    void closedHandleChangesNothingAlthoughItsNodeRuns() {
        queue.close();

        assertEachThrows(
                ClosedException.class,
                () -> queue.send("a"),
                () -> queue.sendAll(List.of("a")),
                () -> queue.cancel("name"),
                () -> queue.cancel(1),
                () -> queue.delete(1),
                () -> queue.release(1),
                queue::purge,
                () -> queue.configure(settings -> settings.maxMessages(1)),
                () -> queue.changeSettings(Map.of("maxMessages", "1")),
                () -> queue.extendTimeToLive(Duration.ofHours(1)),
                () -> queue.addSubscription(Subscription.of("other")),
                () -> queue.removeSubscription("other"),
                () -> queue.deadLetters().cancelRedrive(1));
    }

    private static void assertEachThrows(Class<? extends Exception> type, ThrowingCallable... calls) {
        for (int i = 0; i < calls.length; i++) {
            assertThatThrownBy(calls[i], "call %d", i + 1).isInstanceOf(type);
        }
    }

    @Test
    void awaitReadyReportsTheReason() throws Exception {
        mode.assumeMember("a client reports each server's response");
        queue.awaitReady(Duration.ofSeconds(1));
        replica.leaderless(true);
        assertThatThrownBy(() -> queue.awaitReady(Duration.ofMillis(50)))
                .hasMessageContaining("not ready: there is no leader")
                .hasMessageContaining("node01 is Candidate");
    }

    @Test
    void throwingListenerDoesNotAffectOthers() {
        var received = new CopyOnWriteArrayList<Throwable>();
        fixture.node.addListener(onFailure(cause -> {
            throw new IllegalStateException("listener");
        }));
        fixture.node.addListener(onFailure(received::add));
        replica.fail(new java.io.IOException("disk"));
        await().until(() -> received.size() == 1);
    }
}
