package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.ClientScene.DEAD;
import static io.raftqueue.internal.node.ClientScene.DELAYED;
import static io.raftqueue.internal.node.ClientScene.DONE;
import static io.raftqueue.internal.node.ClientScene.LEASED;
import static io.raftqueue.internal.node.ClientScene.LONG;
import static io.raftqueue.internal.node.ClientScene.NEXT;
import static io.raftqueue.internal.node.ClientScene.READY;

import io.raftqueue.CancelResult;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageState;
import io.raftqueue.QueueStats;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.SettingKey;
import io.raftqueue.Settlement;
import io.raftqueue.Subscription;
import io.raftqueue.TakenMessages;
import io.raftqueue.TenantStatus;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** The table of a client's operations, with the result and the effect of each. {@link ClientOperationsTest} runs it. */
final class ClientOperations {
    private static final List<String> NEW = List.of("new");
    private static final SendOptions KEYED = SendOptions.none().key("new");

    interface Call<T> {
        T on(ClientScene scene) throws Exception;
    }

    /** @param changes see {@link ClientScene#changesSince} */
    record Operation(String name, Call<?> call, Object result, String changes) {
        @Override
        public String toString() {
            return name;
        }
    }

    /**
     * An operation on messages that the client has fetched.
     *
     * @param throwsIfStale whether it throws if the delivery has ended
     */
    record FollowUp<H>(
            String name, Call<H> fetch, BiConsumer<ClientScene, H> call, boolean throwsIfStale, String changes) {
        Operation withItsFetch() {
            return new Operation(
                    name,
                    s -> {
                        call.accept(s, fetch.on(s));
                        return null;
                    },
                    null,
                    changes);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private ClientOperations() {}

    static Stream<Operation> all() {
        return Stream.of(
                        sends(),
                        waits(),
                        reads(),
                        byReceipt(),
                        others(),
                        followUps().map(FollowUp::withItsFetch))
                .flatMap(rows -> rows);
    }

    /** The operations that a caller may write to the connection itself. */
    static Stream<Operation> sends() {
        return Stream.of(
                send("send", s -> s.queue.send("new")),
                send("send with options", s -> s.queue.send("new", KEYED)),
                send("sendAsync", s -> s.queue.sendAsync("new").get()),
                send(
                        "sendAsync with options",
                        s -> s.queue.sendAsync("new", KEYED).get()),
                send("sendAll", s -> s.queue.sendAll(NEW).get(0)),
                send(
                        "sendAll with options",
                        s -> s.queue.sendAll(NEW, each -> KEYED).get(0)),
                send("sendAllAsync", s -> s.queue.sendAllAsync(NEW).get().get(0)),
                send(
                        "sendAllAsync with options",
                        s -> s.queue.sendAllAsync(NEW, each -> KEYED).get().get(0)),
                send("submit", s -> s.queue.submit("new", KEYED.tenant("other")).id()),
                send(
                        "submitAsync",
                        s -> s.queue.submitAsync("new", KEYED.priority(1)).get().id()),
                send(
                        "submitAll",
                        s -> s.queue.submitAll(NEW, each -> KEYED).get(0).id()),
                send(
                        "submitAllAsync",
                        s -> s.queue
                                .submitAllAsync(NEW, each -> KEYED)
                                .get()
                                .get(0)
                                .id()),
                send(
                        "sendAtomically",
                        s -> s.client.sendAtomically(sendNew(s)).get(0).id()),
                send(
                        "sendAtomicallyAsync",
                        s -> s.client
                                .sendAtomicallyAsync(sendNew(s))
                                .get()
                                .get(0)
                                .id()),
                action("publish", s -> s.topic.send("new"), "new=READY"),
                new Operation("cancel", s -> s.queue.cancel("name").cancelledId(), READY, "-ready"));
    }

    /** The operations that wait for a message if the queue has none. */
    static Stream<Operation> waits() {
        return Stream.of(
                take("take", s -> s.queue.take()),
                take("poll with a wait", s -> s.queue.poll(LONG)),
                take("poll of several", s -> s.queue.poll(1, LONG).get(0).payload()),
                take("pollAsync with a wait", s -> s.queue.pollAsync(LONG).get()),
                take("pollAsync of several", s -> taken(s).messages().get(0).payload()),
                take("asBlockingQueue", s -> s.queue.asBlockingQueue().take()),
                lease("lease", s -> s.queue.lease().payload()),
                lease("lease with a wait", s -> s.queue.lease(LONG).payload()),
                lease("lease of several", s -> payload(deliveries(s))),
                lease("leaseAsync", s -> s.queue.leaseAsync(LONG).get().payload()),
                lease(
                        "leaseAsync of several",
                        s -> payload(s.queue.leaseAsync(2, LONG).get())),
                lease(
                        "leaseAsync for a time",
                        s -> payload(s.queue.leaseAsync(2, LONG, LONG).get())),
                take("subscribe", s -> handled(handler -> s.queue.subscribe(1, handler::accept))),
                take(
                        "subscribe with options",
                        s -> handled(handler -> s.queue.subscribe(WorkerOptions.of(2), handler::accept))),
                take(
                        "subscribe to batches",
                        s -> handled(handler -> s.queue.subscribe(
                                WorkerOptions.of(1), 2, Duration.ZERO, batch -> batch.forEach(handler)))),
                take("pipelined", s -> handled(handler -> s.queue.pipelined().subscribe(1, handler::accept))));
    }

    /** The operations that change nothing. */
    static Stream<Operation> reads() {
        return Stream.of(
                read("size", s -> s.queue.size(), 1L),
                read("withTimeout", s -> s.queue.withTimeout(LONG).size(), 1L),
                read(
                        "queue of a class",
                        s -> s.client.queue(s.name, String.class).size(),
                        1L),
                read(
                        "queues",
                        s -> s.client.queues().stream()
                                .filter(each -> each.name().equals(s.name))
                                .map(QueueStats::dead)
                                .toList(),
                        List.of(1L)),
                read(
                        "unwrap",
                        s -> s.client
                                .unwrap(InternalNode.class)
                                .queue(s.name, String.class)
                                .size(),
                        1L),
                read("peek", s -> s.queue.peek().payload(), "ready"),
                read("browse", s -> s.queue.browse(9).get(0).payload(), "ready"),
                read("find by name", s -> s.queue.find("name").message().payload(), "ready"),
                read("find by id", s -> s.queue.find(LEASED).message().payload(), "leased"),
                read(
                        "inspect",
                        s -> s.queue
                                .inspect(Set.of(MessageState.DELAYED), 0, 9)
                                .get(0)
                                .message()
                                .id(),
                        DELAYED),
                read("progress", s -> s.queue.progress(LEASED, String.class), null),
                read("consumers", s -> s.queue.consumers().size(), 1),
                read("settings", s -> s.queue.settings().get("keepOutcomes"), "1h"),
                read(
                        "tenants",
                        s -> s.queue.tenants(9).stream()
                                .filter(each -> each.ready() == 1)
                                .map(TenantStatus::name)
                                .toList(),
                        List.of("tenant")),
                read("subscriptions", s -> s.topic.subscriptions().size(), 1),
                read("outcome", s -> s.queue.outcome(DEAD).error(), "invalid"),
                read("outcomeAsync", s -> s.queue.outcomeAsync(DONE, LONG).get().state(), MessageOutcome.State.DONE),
                read("outcomeByKey", s -> s.queue.outcomeByKey("key").id(), DONE),
                read(
                        "outcomeByKeyAsync",
                        s -> s.queue.outcomeByKeyAsync("key", LONG).get().id(),
                        DONE),
                read("size of dead letters", s -> s.deadLetters.size(), 1L),
                read("total of dead letters", s -> s.deadLetters.total(), 1L),
                read("browse dead letters", s -> s.deadLetters.browse(9).get(0).error(), "invalid"),
                read("browseMoved", s -> s.deadLetters.browseMoved(9), List.of()),
                read("redrives", s -> s.deadLetters.redrives(), List.of()),
                read(
                        "awaitReady of the client",
                        s -> {
                            s.client.awaitReady(LONG);
                            return s.client.status().ready();
                        },
                        true),
                read(
                        "awaitReady of the queue",
                        s -> {
                            s.queue.awaitReady(LONG);
                            return s.queue.node().status().leaderId();
                        },
                        "node01"));
    }

    /** The operations that settle a delivery of another process. */
    static Stream<Operation> byReceipt() {
        return Stream.of(
                new Operation(
                        "settleAsync",
                        s -> s.queue
                                .settleAsync(List.of(s.receipt), Settlement.ack())
                                .get(),
                        List.of(),
                        "-leased"),
                new Operation(
                        "ackAsync with sends",
                        s -> s.queue.ackAsync(s.receipt, sendNew(s)).get(),
                        List.of(NEXT),
                        "-leased new=READY"),
                new Operation(
                        "ackAsync with a result",
                        s -> s.queue
                                .ackAsync(s.receipt, "result", PayloadCodec.string(), sends -> {})
                                .get(),
                        List.of(),
                        "-leased"));
    }

    /** The remaining operations on queues. */
    static Stream<Operation> others() {
        return Stream.of(
                new Operation("poll", s -> s.queue.poll(), "ready", "-ready"),
                new Operation("pollAsync", s -> s.queue.pollAsync().get(), "ready", "-ready"),
                new Operation("cancel by id", s -> s.queue.cancel(READY), CancelResult.REMOVED, "-ready"),
                new Operation("delete", s -> s.queue.delete(READY), true, "-ready"),
                new Operation("release", s -> s.queue.release(DELAYED), true, "delayed=READY"),
                new Operation("purge", s -> s.queue.purge(), 2L, "-delayed -ready"),
                new Operation("purgeTenant", s -> s.queue.purgeTenant("tenant"), 1L, "-ready"),
                action(
                        "configure",
                        s -> s.queue.configure(now -> now.lease(now.lease().multipliedBy(2))),
                        "lease=2h"),
                action(
                        "changeSettings",
                        s -> s.queue.changeSettings(Map.of("tenantMaxLeased", "7")),
                        "tenantMaxLeased=7"),
                action("set", s -> s.queue.set(SettingKey.TENANT_MAX_LEASED.to(7)), "tenantMaxLeased=7"),
                action("extendTimeToLive", s -> s.queue.extendTimeToLive(LONG.multipliedBy(3)), "timeToLive=3h"),
                action(
                        "addSubscription",
                        s -> s.topic.addSubscription(Subscription.of(s.name + "-copy")),
                        "subscriptions=2"),
                action(
                        "convertToTopic",
                        s -> s.topic.convertToTopic(List.of(Subscription.of(s.name + "-copy"))),
                        "subscriptions=2"),
                new Operation("removeSubscription", s -> s.topic.removeSubscription(s.name), true, "subscriptions=0"),
                new Operation("requeue", s -> s.deadLetters.requeue(DEAD), true, "dead=READY"),
                new Operation(
                        "requeue with a payload", s -> s.deadLetters.requeue(DEAD, "new"), true, "-dead new=READY"),
                new Operation("requeueFirst", s -> s.deadLetters.requeueFirst(9), 1, "dead=READY"),
                new Operation("delete a dead letter", s -> s.deadLetters.delete(DEAD), true, "-dead"),
                new Operation("purge dead letters", s -> s.deadLetters.purge(), 1L, "-dead"),
                new Operation(
                        "redrive",
                        s -> {
                            long id =
                                    s.deadLetters.redrive(RedriveOptions.all()).id();
                            return List.of(
                                    s.deadLetters.redrives().get(0).total(),
                                    s.deadLetters.cancelRedrive(id).state());
                        },
                        List.of(1L, RedriveStatus.State.CANCELLED),
                        ""),
                new Operation("cancelRedrive", s -> s.deadLetters.cancelRedrive(9), null, ""),
                action("close the queue", s -> s.queue.close(), ""),
                action("close the client", s -> s.client.close(), ""));
    }

    static Stream<FollowUp<?>> followUps() {
        return Stream.of(
                onDelivery("ack", (s, held) -> held.ack(), "-ready"),
                onDelivery("ackAsync", (s, held) -> held.ackAsync().join(), "-ready"),
                onDelivery("ack with sends", (s, held) -> held.ack(sendNew(s)), "-ready new=READY"),
                onDelivery(
                        "ack with a result",
                        (s, held) -> {
                            held.setResult(7);
                            held.ack();
                        },
                        "-ready"),
                onDelivery(
                        "ack with a result and sends",
                        (s, held) -> {
                            held.setResult("result", PayloadCodec.string());
                            held.ack(sendNew(s));
                        },
                        "-ready new=READY"),
                onDelivery("nack", (s, held) -> held.nack(), "ready=DELAYED"),
                onDelivery("nack with a delay", (s, held) -> held.nack(LONG), "ready=DELAYED"),
                onDelivery("nack with an error", (s, held) -> held.nack("failed"), "ready=DELAYED"),
                onDelivery("nack with both", (s, held) -> held.nack(LONG, "failed"), "ready=DELAYED"),
                onDelivery("release a delivery", (s, held) -> held.release(), ""),
                onDelivery("extend", (s, held) -> held.extend(LONG), "ready=LEASED"),
                onDelivery("reject", (s, held) -> held.reject("invalid"), "ready=DEAD"),
                new FollowUp<>(
                        "close a delivery",
                        ClientOperations::delivery,
                        (s, held) -> held.close(),
                        false,
                        "ready=DELAYED"),
                onDelivery(
                        "progress and postpone",
                        (s, held) -> {
                            held.progress(1);
                            held.progress("two", PayloadCodec.string());
                            held.release(LONG);
                        },
                        "ready=DELAYED"),
                new FollowUp<>("ackAll", ClientOperations::deliveries, (s, held) -> held.ackAll(), false, "-ready"),
                new FollowUp<>(
                        "close deliveries",
                        ClientOperations::deliveries,
                        (s, held) -> held.close(),
                        false,
                        "ready=DELAYED"),
                new FollowUp<>(
                        "putBack",
                        ClientOperations::taken,
                        (s, held) -> held.putBack().join(),
                        false,
                        ""));
    }

    private static Operation send(String name, Call<Long> call) {
        return new Operation(name, call, NEXT, "new=READY");
    }

    private static Operation take(String name, Call<String> call) {
        return new Operation(name, call, "ready", "-ready");
    }

    private static Operation lease(String name, Call<String> call) {
        return new Operation(name, call, "ready", "ready=LEASED");
    }

    private static Operation read(String name, Call<?> call, Object result) {
        return new Operation(name, call, result, "");
    }

    private static Operation action(String name, Consumer<ClientScene> call, String changes) {
        return new Operation(
                name,
                s -> {
                    call.accept(s);
                    return null;
                },
                null,
                changes);
    }

    /** Returns an operation on a delivery that throws if the delivery has ended. */
    private static FollowUp<Delivery<String>> onDelivery(
            String name, BiConsumer<ClientScene, Delivery<String>> call, String changes) {
        return new FollowUp<>(name, ClientOperations::delivery, call, true, changes);
    }

    private static Consumer<Sends> sendNew(ClientScene scene) {
        return sends -> sends.send(scene.target, "new");
    }

    private static Delivery<String> delivery(ClientScene scene) throws InterruptedException {
        return scene.recording(Delivery.class, scene.queue.lease());
    }

    private static Deliveries<String> deliveries(ClientScene scene) throws InterruptedException {
        return scene.recording(Deliveries.class, scene.queue.lease(2, LONG));
    }

    private static TakenMessages<String> taken(ClientScene scene) {
        return scene.recording(
                TakenMessages.class, scene.queue.pollAsync(1, LONG).join());
    }

    private static String payload(Deliveries<String> deliveries) {
        return deliveries.all().get(0).payload();
    }

    /** Runs a worker until it has handled one message, and returns the payload. */
    private static String handled(Function<Consumer<Delivery<String>>, Worker> subscribe) throws Exception {
        var payload = new CompletableFuture<String>();
        try (Worker unused = subscribe.apply(delivery -> payload.complete(delivery.payload()))) {
            return payload.get();
        }
    }
}
