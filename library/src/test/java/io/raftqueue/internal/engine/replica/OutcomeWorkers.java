package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;

import io.raftqueue.internal.engine.queue.TestCommands;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Workers that acknowledge with results, also late and twice, and fail with long errors, which make the cleaner rewrite
 * results. Callers wait for outcomes on any member. It derives from the committed log how each message has ended, and checks
 * what each member reports and reads from its own log.
 */
final class OutcomeWorkers extends CommandWorkers implements CommittedHistory.CommandListener {
    private static final String QUEUE = "exports";
    private static final String DEAD = "exports-dead";
    private static final long KEEP_MILLIS = 30_000;

    /** What the schedules must reach to prove anything. */
    enum Event {
        RESULT,
        STALE_ACK,
        MOVED,
        REWRITTEN,
        FORGOTTEN,
        WOKEN
    }

    private record Waiter(SimulatedMember at, long id, CompletableFuture<List<StoredOutcome>> ended) {}

    /** @param result null for none */
    private record Ending(OutcomeKind kind, MessageBody result) {}

    private final List<Waiter> waiters = new ArrayList<>();
    private final List<Delivery> deliveries = new ArrayList<>();
    private final ArrayDeque<Delivery> unsettled = new ArrayDeque<>();
    private final Map<Long, Ending> endings = new HashMap<>();
    private long uid;
    private long nextId = 1;
    private long nextValue;

    OutcomeWorkers(SimulatedNodes nodes) {
        super(nodes);
        nodes.committed.listeners.add(this);
    }

    @Override
    public boolean owns(String queue) {
        return queue.equals(QUEUE) || queue.equals(DEAD);
    }

    @Override
    public void call(SimulatedMember at) {
        if (at.core.state().stats(QUEUE) == null) {
            var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, DEAD, Map.of(), Set.of(), 1);
            submit(at, new Command.Configure(DEAD, 0, 0));
            submit(
                    at,
                    new Command.Configure(
                            QUEUE, Map.of(Setting.KEEP_OUTCOMES, KEEP_MILLIS, Setting.MAX_DELIVERIES, 4L), options));
            return;
        }
        for (int i = 0; i < 4; i++) {
            act(at, nodes.random.nextInt(100));
        }
        for (SimulatedMember member : nodes.members) {
            if (SimulatedNodes.isRunning(member) && !member.isOff()) {
                await(member, nextId - 1 - nodes.random.nextInt(8));
            }
        }
        check(at);
    }

    private void act(SimulatedMember at, int roll) {
        if (roll < 12) {
            submit(
                    at,
                    new Command.SendAll(
                            QUEUE,
                            Stream.generate(() -> body(8))
                                    .limit(1 + nodes.random.nextInt(3))
                                    .toList()));
        } else if (roll < 35) {
            submit(at, new DeliveryCommand.Lease(QUEUE, 4, 0, 1_000 + nodes.random.nextInt(1_000), 7));
        } else if (roll < 36) {
            submit(at, new LimitOutcomes(QUEUE, 30)); // until the member records its real limit again
        } else if (roll < 38) {
            submit(at, new Command.Take(QUEUE, 1));
        } else if (roll < 50 && !deliveries.isEmpty()) {
            ack(at, deliveries.get(Math.max(0, deliveries.size() - 1 - nodes.random.nextInt(12))));
        } else if (roll < 68 && !unsettled.isEmpty()) {
            ack(at, unsettled.remove());
        } else if (!unsettled.isEmpty()) {
            NackType type = roll < 71 ? NackType.REJECT : roll < 80 ? NackType.RETRY : NackType.RELEASE;
            submit(
                    at,
                    new DeliveryCommand.Nack(
                            QUEUE,
                            uid,
                            List.of(unsettled.remove()),
                            type,
                            0,
                            body(type == NackType.REJECT ? 8 : 1_200)));
        }
    }

    private void ack(SimulatedMember at, Delivery delivery) {
        var ack = new DeliveryCommand.Ack(QUEUE, uid, List.of(delivery));
        submit(at, nodes.random.nextInt(4) == 0 ? ack : new AckWithResults(ack, List.of(0), List.of(body(8))));
    }

    private MessageBody body(int bytes) {
        return nodes.marked(numbered(bytes, nextValue++, "", Map.of()));
    }

    private void await(SimulatedMember at, long id) {
        var ended = new CompletableFuture<List<StoredOutcome>>();
        at.core.stateWatcher.outcomes.add(List.of(new OutcomeLookup(QUEUE, id)), ended, at.core.state());
        if (!ended.isDone()) {
            waiters.add(new Waiter(at, id, ended));
        }
    }

    @Override
    public void applied(long time, Command command, Result result) {
        if (!command.queue().equals(QUEUE)) {
            return;
        }
        if (result instanceof Result.Sent sent) {
            nextId = sent.firstId() + sent.count();
        } else if (result instanceof Result.Leased leased) {
            uid = leased.queueUid();
            deliveries.addAll(TestCommands.deliveries(leased));
            unsettled.addAll(TestCommands.deliveries(leased));
        } else if (result instanceof Result.Taken taken) {
            for (int i = 0; i < taken.count(); i++) {
                endings.put(taken.firstId() + i, new Ending(OutcomeKind.TAKEN, null));
            }
        } else if (command instanceof Rewrite rewrite) {
            note(
                    Event.REWRITTEN,
                    rewrite.rewritten().stream()
                            .anyMatch(item -> endings.containsKey(item.id())
                                    && item.content()
                                            .equals(endings.get(item.id()).result())));
        } else if (command.unwrap() instanceof DeliveryCommand.Ack ack
                && result instanceof Result.Settled settled
                && !note(Event.STALE_ACK, !settled.stale().isEmpty())) {
            // A leader without disk space drops the result.
            OutcomeKind kind =
                    command instanceof AckWithResults && command.bodies() == 0 ? OutcomeKind.UNKNOWN : OutcomeKind.DONE;
            endings.putIfAbsent(
                    ack.deliveries().get(0).id(), new Ending(kind, command.bodies() == 0 ? null : command.body(0)));
        }
    }

    /** The member may have restarted, compacted its log or installed a snapshot since it stored the results. */
    private void check(SimulatedMember at) {
        ReplicatedQueueStats stats = at.core.state().stats(QUEUE);
        if (stats == null || isDown(at)) {
            return;
        }
        note(Event.FORGOTTEN, stats.outcomes().forgotten() > 0);
        for (long id = 1; id < stats.nextId(); id++) {
            StoredOutcome outcome = outcome(at, id);
            checkTruth(at, outcome);
            if (outcome.hasBody() && !readsCommittedBody(at, outcome.bodyQueue(), outcome.body())) {
                nodes.reportViolation("body: " + at.name + " cannot read " + outcome);
            }
        }
    }

    private static StoredOutcome outcome(SimulatedMember at, long id) {
        return at.core.state().outcome(new OutcomeLookup(QUEUE, id));
    }

    private MessageBody committedBody(StoredOutcome outcome) {
        return nodes.committed.invariants.body(outcome.bodyQueue(), outcome.body());
    }

    /** Nobody requeues, so a message that was neither acknowledged nor taken can only have died. */
    private void checkTruth(SimulatedMember at, StoredOutcome outcome) {
        Ending ending = endings.get(outcome.id());
        boolean right = outcome.kind().isPending()
                || outcome.kind() == OutcomeKind.UNKNOWN
                || (ending == null
                        ? outcome.kind().isDead()
                        : ending.equals(new Ending(outcome.kind(), committedBody(outcome))));
        if (!right) {
            nodes.reportViolation("outcome: " + at.name + " reports " + outcome + " instead of " + ending);
        }
        note(Event.RESULT, outcome.kind() == OutcomeKind.DONE && outcome.hasBody());
        note(Event.MOVED, DEAD.equals(outcome.movedTo()));
    }

    @Override
    public void processResults() {
        super.processResults();
        for (Waiter waiter : waiters) {
            if (waiter.ended().isDone()) {
                note(Event.WOKEN, true);
                checkTruth(waiter.at(), waiter.ended().join().get(0));
            } else if (!outcome(waiter.at(), waiter.id()).kind().isPending()) {
                nodes.reportViolation("waiter: " + waiter.at().name + " still waits for message " + waiter.id());
            }
        }
        waiters.removeIf(waiter -> waiter.ended().isDone());
    }

    @Override
    public void abandonCalls(SimulatedMember gone) {
        super.abandonCalls(gone);
        waiters.removeIf(waiter -> waiter.at() == gone);
    }

    @Override
    public boolean answered(List<SimulatedMember> activeMembers) {
        waiters.removeIf(waiter -> !activeMembers.contains(waiter.at()));
        return super.answered(activeMembers);
    }

    /** Also waits until the outcomes have expired, after which they may hold no resources. */
    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        activeMembers.forEach(this::check);
        List<ReplicatedQueueStats> own = leader.core.state().allStats().stream()
                .filter(queue -> owns(queue.name()))
                .toList();
        for (ReplicatedQueueStats queue : own) {
            if (queue.depth() > 0) {
                submit(leader, new Command.Take(queue.name(), 1_000));
            } else if (queue.totalMessages() == 0 && queue.settings().get(Setting.KEEP_OUTCOMES) == KEEP_MILLIS) {
                submit(leader, new Command.Configure(QUEUE, Map.of(Setting.KEEP_OUTCOMES, 1_000L)));
            }
        }
        return own.stream()
                .allMatch(
                        queue -> queue.totalMessages() == 0 && queue.outcomes().kept() == 0);
    }

    /** The queues, the members' limits, and the records of settled deliveries. */
    @Override
    public long recordBytes() {
        return 1_000 + 20L * deliveries.size();
    }

    @Override
    public void verify() {
        waiters.forEach(waiter ->
                nodes.reportViolation("waiter: message " + waiter.id() + " never ended at " + waiter.at().name));
    }
}
