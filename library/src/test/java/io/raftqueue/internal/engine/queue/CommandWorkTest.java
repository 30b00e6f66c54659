package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.inGroup;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.GoldenCommandsTest;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The work of every command grows no faster than its size, because all queues wait while the Raft thread applies it. A case
 * applies commands that cover all messages of a queue, and counts the tracked messages that the state reads.
 */
@Tag("deterministic")
@Tag("heavy")
class CommandWorkTest {
    private static final int SIZE = 30;
    private static final int RUN_LENGTH = 5;
    private static final int LEASE_MILLIS = 1_000;
    private static final MessageBody BODY = body("m", 1);

    /** How the messages of the queue are grouped. */
    private enum Shape {
        UNGROUPED,
        ONE_GROUP,
        INTERLEAVED_GROUPS,
        EVERY_OTHER_IN_ITS_OWN_GROUP,
        ONE_TENANT,
        INTERLEAVED_TENANTS;

        MessageBody message(int number, int size) {
            return switch (this) {
                case UNGROUPED -> BODY;
                case ONE_GROUP -> inGroup("g", BODY);
                case INTERLEAVED_GROUPS -> inGroup("g" + number % (size / RUN_LENGTH), BODY);
                case EVERY_OTHER_IN_ITS_OWN_GROUP -> number % 2 == 0 ? BODY : inGroup("g" + number, BODY);
                case ONE_TENANT -> BODY.withHeaders(Map.of(ReservedHeaders.TENANT, "t0"));
                case INTERLEAVED_TENANTS ->
                    BODY.withHeaders(Map.of(ReservedHeaders.TENANT, "t" + number % (size / RUN_LENGTH)));
            };
        }
    }

    /** A queue of tracked messages that are ready, with steps that take them to other states. */
    private static final class Fixture {
        final StateWithLog node = new StateWithLog();
        final Shape shape;
        final int size;
        final long uid;

        Fixture(Shape shape, int size) {
            this.shape = shape;
            this.size = size;
            node.setDeadLetterQueue("q", "dead");
            node.set("q", Setting.TIME_TO_LIVE, 3_600_000);
            node.set("q", Setting.KEEP_EXPIRED, 1); // tracks every message
            node.send("q", each(number -> outgoing(shape.message(number, size))));
            uid = node.uid("q");
        }

        <T> List<T> each(IntFunction<T> item) {
            return IntStream.range(0, size).mapToObj(item).toList();
        }

        List<Command> eachId(LongFunction<Command> command) {
            return LongStream.rangeClosed(1, size).mapToObj(command).toList();
        }

        List<MessageBody> bodies() {
            return each(number -> shape.message(number, size));
        }

        Lease pipelinedLease() {
            return new Lease("q", size, 0, LEASE_MILLIS, 7, null, true, 0, true, new Pipelining(size, true));
        }

        List<Delivery> leased() {
            List<Delivery> all = deliveries(node.apply(pipelinedLease()));
            assertThat(all).hasSize(size);
            return all;
        }

        List<Delivery> leasedBackwards() {
            List<Delivery> all = new ArrayList<>(leased());
            Collections.reverse(all);
            return all;
        }

        List<Delivery> expired() {
            List<Delivery> all = leased();
            node.time += LEASE_MILLIS;
            node.apply(new DeliveryCommand.PassTime("q"));
            return all;
        }

        Fixture dead() {
            node.reject("q", leased(), BODY);
            return this;
        }

        Command nack(List<Delivery> deliveries, NackType type) {
            return new DeliveryCommand.Nack("q", uid, deliveries, type, 60_000, BODY);
        }

        List<Command> nackOneByOne(List<Delivery> deliveries, NackType type) {
            return deliveries.stream().map(each -> nack(List.of(each), type)).toList();
        }

        List<Rewritten> copies() {
            return node.copies(node.messages("q"));
        }

        Command move() {
            return node.nextMove(size);
        }

        StartRedrive redrive() {
            return new StartRedrive("q", true, "dead", true, List.of("q"), List.of(), null, 0, 1);
        }

        Command step() {
            node.apply(redrive());
            return node.state.findRedrivePage(0, node.time, size).prepare(node::read);
        }
    }

    /** @param commands prepares the queue, and returns the commands whose work is counted */
    record Case(String name, Function<Fixture, List<? extends Command>> commands) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static Case one(String name, Function<Fixture, Command> command) {
        return new Case(name, queue -> List.of(command.apply(queue)));
    }

    /** A command of constant size is repeated for each message. */
    private static Case repeated(String name, BiFunction<Fixture, Long, Command> command) {
        return new Case(name, queue -> queue.eachId(id -> command.apply(queue, id)));
    }

    static Stream<Case> cases() {
        return Stream.of(sends(), fetches(), settlements(), deadLetters(), administration(), topics(), outcomes())
                .flatMap(List::stream);
    }

    private static List<Case> sends() {
        return List.of(
                repeated("send", (q, id) -> new Command.Send("q", inGroup("g", BODY))),
                one("send all", q -> new Command.SendAll("q", q.bodies())),
                one("send each", q -> new SendingCommand.SendEach("q", q.each(n -> outgoing(inGroup("g", BODY))))),
                repeated(
                        "send many", (q, id) -> new SendingCommand.SendMany("q", List.of(new TargetedSend("q", BODY)))),
                repeated("cancel", (q, id) -> new SendingCommand.Cancel("q", "n" + id)));
    }

    private static List<Case> fetches() {
        return List.of(
                one("take", q -> new Command.Take("q", q.size, 1 << 20, true)),
                repeated("take one", (q, id) -> new Command.Take("q", 1)),
                one("put back", q -> {
                    q.node.applyAll(q.eachId(id -> new Command.Take("q", 1)));
                    return new Command.PutBack(
                            "q", q.uid, q.each(n -> new Command.Returned(n + 1, q.shape.message(n, q.size))));
                }),
                one("lease", q -> new Lease("q", q.size, 1 << 20, 0, 7, null, true, 0)),
                one("instant lease", q -> new Lease("q", q.size, 0, Lease.INSTANT, 7, null, true, 1)),
                one("pipelined lease", Fixture::pipelinedLease),
                one("lease of expired runs", q -> {
                    q.expired();
                    return q.pipelinedLease();
                }),
                one("lease of runs whose ends were extended", q -> {
                    List<Delivery> ends = q.leased().subList(q.size / 2, q.size);
                    q.node.apply(new DeliveryCommand.Extend("q", q.uid, ends, 60_000));
                    q.node.time += LEASE_MILLIS;
                    return q.pipelinedLease();
                }),
                one("retried lease", q -> {
                    var request = new ClientCommand(1, 1, 0, q.pipelinedLease());
                    q.node.apply(request);
                    return request;
                }));
    }

    private static List<Case> settlements() {
        return List.of(
                one("ack", q -> new DeliveryCommand.Ack("q", q.uid, q.leased())),
                one("ack while leased", q -> new DeliveryCommand.AckLeased("q", q.uid, q.leasedBackwards())),
                one("ack by any delivery", q -> new DeliveryCommand.SettleAnyDelivery("q", q.uid, q.expired(), -1)),
                new Case(
                        "ack and send",
                        q -> q.leased().stream()
                                .map(each -> new SendingCommand.AckAndSend(
                                        "q", q.uid, each, List.of(new TargetedSend("q", BODY))))
                                .toList()),
                new Case(
                        "store progress",
                        q -> q.leased().stream()
                                .map(each -> new StoreProgress("q", q.uid, each, BODY))
                                .toList()),
                one("forget the records of acks", q -> {
                    q.expired();
                    q.node.apply(new DeliveryCommand.Ack("q", q.uid, q.leased()));
                    return new ForgetRecords("q", q.size, 0);
                }),
                one("merge buckets", q -> new MergeBuckets("q", 4)),
                one("nack", q -> q.nack(q.leased(), NackType.RETRY)),
                one("release", q -> q.nack(q.leased(), NackType.RELEASE)),
                one("reject", q -> q.nack(q.leased(), NackType.REJECT)),
                new Case("nack one by one", q -> q.nackOneByOne(q.leased(), NackType.RETRY)),
                new Case("release backwards", q -> q.nackOneByOne(q.leasedBackwards(), NackType.RELEASE)),
                one("extend", q -> new DeliveryCommand.Extend("q", q.uid, q.leased(), 60_000)),
                one("extend expired leases", q -> new DeliveryCommand.Extend("q", q.uid, q.expired(), 60_000)),
                one("end leases", q -> new DeliveryCommand.Extend("q", q.uid, q.leased(), 0, true)),
                new Case(
                        "make ready",
                        q -> q.leased().stream()
                                .map(each -> new DeliveryCommand.MakeReady("q", each.id()))
                                .toList()),
                one("let leases expire", q -> {
                    q.leased();
                    q.node.time += LEASE_MILLIS;
                    return new DeliveryCommand.PassTime("q");
                }));
    }

    private static List<Case> deadLetters() {
        return List.of(
                one("requeue", q -> new DeliveryCommand.Requeue("q", 0, q.dead().size)),
                new Case("edit", q -> q.dead().eachId(id -> new DeliveryCommand.RequeueEdited("q", id, BODY))),
                one("purge dead letters", q -> {
                    q.dead();
                    return new DeliveryCommand.PurgeDead("q");
                }),
                one("move", q -> q.dead().move()),
                one(
                        "redrive",
                        q -> new Redrive("q", q.uid, true, "dead", q.dead().copies())),
                one("start a redrive", q -> q.dead().redrive()),
                one("step in place", q -> q.dead().step()),
                one("step from the dead-letter queue", q -> {
                    q.node.apply(q.dead().move());
                    return q.step();
                }),
                one("cancel a redrive", q -> {
                    q.node.apply(q.dead().redrive());
                    return new CancelRedrive("q", 1);
                }));
    }

    private static List<Case> administration() {
        return List.of(
                one("purge a tenant", q -> new PurgeTenant("q", "t0", Long.MAX_VALUE, q.size)),
                repeated("delete", (q, id) -> new DeliveryCommand.Delete("q", q.size + 1 - id)),
                repeated("cancel by id", (q, id) -> new CancelMessage("q", id)),
                repeated("configure", (q, id) -> new Command.Configure("q", Map.of(Setting.MAX_DELIVERIES, id))),
                one("purge", q -> {
                    q.leased();
                    return new Command.Purge("q");
                }),
                one("delete the queue", q -> new Command.DeleteQueue("q")),
                one("rewrite", q -> new Rewrite("q", q.uid, q.copies())),
                one("extend the TTL", q -> new ExtendExpiry("q", 1_000, 7_200_000, 0)),
                one("shorten delays", q -> {
                    q.node.apply(q.nack(q.leased(), NackType.RETRY));
                    return new ShortenDelays("q", 60_000, 0, q.size + 1, q.node.index + 1);
                }));
    }

    /** The work is counted in the subscriber. */
    private static List<Case> topics() {
        Command subscribe = subscribe("t", subscriber("q", true));
        return List.of(
                repeated("subscribe", (q, id) -> subscribe),
                new Case("unsubscribe", q -> List.of(subscribe, new Unsubscribe("t", "q"))),
                new Case("publish", q -> List.of(subscribe, new Command.SendAll("t", q.bodies()))),
                new Case("publish to a full subscriber", q -> {
                    q.node.set("q", Setting.TENANT_MAX_MESSAGES, 1);
                    return List.of(subscribe, new Command.SendAll("t", q.bodies()));
                }));
    }

    private static List<Case> outcomes() {
        Command keep = new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, 60_000L));
        Function<Fixture, Command> ack = q -> new AckWithResults(
                new DeliveryCommand.Ack("q", q.uid, q.leasedBackwards()), q.each(n -> n), q.bodies());
        return List.of(
                new Case("ack with results", q -> List.of(keep, ack.apply(q))),
                new Case("move with outcomes", q -> List.of(keep, q.dead().move())),
                new Case("forget outcomes", q -> List.of(keep, ack.apply(q), new LimitOutcomes("q", 1))));
    }

    private static long work(Case tried, Shape shape, int size) {
        var queue = new Fixture(shape, size);
        List<? extends Command> commands = tried.commands().apply(queue);
        QueueData data = queue.node.state.queues().find("q"); // still counts after its deletion
        long before = data.tracked.reads();
        assertThat(queue.node.applyAll(commands)).doesNotHaveAnyElementsOfTypes(Result.Refused.class);
        return data.tracked.reads() - before;
    }

    @ParameterizedTest
    @MethodSource("cases")
    void tenTimesTheSizeTakesAboutTenTimesTheWork(Case tried) {
        for (Shape shape : Shape.values()) {
            long small = work(tried, shape, SIZE);

            assertThat(work(tried, shape, 10 * SIZE))
                    .as("%s of %s", tried, shape)
                    .isBetween(small, 12 * small);
        }
    }

    @Test
    void everyCommandHasACase() {
        Set<Class<?>> covered = new HashSet<>();
        cases().flatMap(each -> each.commands().apply(new Fixture(Shape.UNGROUPED, SIZE)).stream())
                .forEach(command -> covered.add(command.getClass()));

        assertThat(covered).contains(GoldenCommandsTest.commands());
    }
}
