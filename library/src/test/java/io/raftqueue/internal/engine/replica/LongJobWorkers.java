package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Workers on the two subscribers of a topic, whose messages have groups and tenants. They lease batches and runs, report
 * progress, also with old receipts, postpone and cancel. The checks use only the committed commands and their results.
 */
final class LongJobWorkers extends CommandWorkers implements CommittedHistory.CommandListener {
    private static final String TOPIC = "requests";
    private static final List<String> QUEUES = List.of("requests-a", "requests-b");
    private static final long KEEP_MILLIS = 30_000;

    /** What the schedules must reach to prove anything. */
    enum Event {
        RESUMED,
        STALE_PROGRESS,
        TOLD_OF_CANCELLATION,
        REMOVED,
        DONE_ALL_THE_SAME,
        REWRITTEN
    }

    private record Receipt(String queue, long uid, Delivery delivery) {}

    private static final class Job {
        /** The entry of its latest delivery, or 0 after a nack of that. */
        long entry;

        MessageBody progress;
        boolean cancelled;
        OutcomeKind ending;
    }

    private final List<Receipt> receipts = new ArrayList<>();
    private final Map<OutcomeLookup, Job> jobs = new LinkedHashMap<>();
    private long nextValue;

    LongJobWorkers(SimulatedNodes nodes) {
        super(nodes);
        nodes.committed.listeners.add(this);
    }

    @Override
    public boolean owns(String queue) {
        return queue.startsWith(TOPIC);
    }

    @Override
    public void call(SimulatedMember at) {
        if (at.core.state().stats(TOPIC) == null) {
            QUEUES.forEach(queue -> submit(
                    at,
                    new Command.Configure(
                            queue, Map.of(Setting.KEEP_OUTCOMES, KEEP_MILLIS, Setting.MAX_DELIVERIES, 0L))));
            submit(
                    at,
                    new Subscribe(
                            TOPIC,
                            QUEUES.stream()
                                    .map(queue -> Subscriptions.subscriber(queue, false))
                                    .toList(),
                            true,
                            1));
            return;
        }
        for (int i = 0; i < 4; i++) {
            submit(at, command(nodes.random.nextInt(receipts.isEmpty() ? 25 : 100)));
        }
        check(at);
    }

    private Command command(int roll) {
        if (roll < 7) {
            Map<String, String> headers = new HashMap<>(Map.of(ReservedHeaders.TENANT, "t" + roll % 3));
            if (roll % 2 == 0) {
                headers.put(ReservedHeaders.GROUP, "g" + roll);
            }
            return new Command.SendAll(TOPIC, List.of(body(8).withHeaders(headers), body(8).withHeaders(headers)));
        } else if (roll < 25) {
            return new DeliveryCommand.Lease(
                    QUEUES.get(roll % 2),
                    4,
                    0,
                    1_500,
                    7,
                    null,
                    true,
                    0,
                    true,
                    new DeliveryCommand.Pipelining(roll % 3, false));
        }
        Receipt held = receipts.get(Math.max(0, receipts.size() - 1 - nodes.random.nextInt(10)));
        if (roll < 33) {
            return new CancelMessage(held.queue, held.delivery.id() + roll % 2);
        } else if (roll < 41) {
            return new DeliveryCommand.Ack(held.queue, held.uid, List.of(held.delivery));
        } else if (roll < 52) {
            return new DeliveryCommand.Nack(
                    held.queue,
                    held.uid,
                    List.of(held.delivery),
                    roll % 2 == 0 ? NackType.RELEASE : NackType.RETRY,
                    roll % 3 * 1_500L,
                    null);
        } else if (roll < 57) {
            return new DeliveryCommand.Extend(held.queue, held.uid, List.of(held.delivery), 3_000);
        }
        return new StoreProgress(held.queue, held.uid, held.delivery, body(roll % 2 == 0 ? 8 : 1_200));
    }

    private MessageBody body(int bytes) {
        return nodes.marked(numbered(bytes, nextValue++, "", Map.of()));
    }

    @Override
    public void applied(long time, Command command, Result result) {
        if (QUEUES.contains(command.queue())) {
            result.parts().forEach(part -> applied(command, part));
        }
    }

    private Job job(Command command, long id) {
        return jobs.computeIfAbsent(new OutcomeLookup(command.queue(), id), none -> new Job());
    }

    private void applied(Command command, Result result) {
        if (result instanceof Result.Leased leased) {
            for (int i = 0; i < leased.count(); i++) {
                onLeased(command, leased.slice(i, 1));
            }
        } else if (result instanceof Result.Taken taken) {
            for (int i = 0; i < taken.count(); i++) {
                Job job = job(command, taken.firstId() + i);
                require(!job.cancelled, "a cancelled message is in " + taken);
                job.ending = OutcomeKind.TAKEN;
            }
        } else if (result instanceof Result.Cancelled cancelled && cancelled.id() + cancelled.leasedId() > 0) {
            job(command, cancelled.id() + cancelled.leasedId()).cancelled = true;
            note(Event.REMOVED, cancelled.id() > 0);
        } else if (command instanceof Rewrite rewrite) {
            note(
                    Event.REWRITTEN,
                    rewrite.rewritten().stream()
                            .anyMatch(item -> item.content().equals(job(command, item.id()).progress)));
        } else if (command instanceof DeliveryCommand.SettleCommand settle
                && result instanceof Result.Settled settled) {
            if (settled.stale().isEmpty()) {
                onAccepted(settle, !settled.cancelled().isEmpty());
            } else {
                note(Event.STALE_PROGRESS, command instanceof StoreProgress);
            }
        }
    }

    private void onLeased(Command command, Result.Leased leased) {
        Job job = job(command, leased.firstId());
        Result.Checkpoint at = leased.progress();
        require(!job.cancelled, "a cancelled message is in " + leased);
        require(
                Objects.equals(
                        job.progress, at == null ? null : nodes.committed.invariants.body(at.bodyQueue(), at.body())),
                leased + " lacks the last progress");
        note(Event.RESUMED, at != null);
        job.entry = leased.entry();
        receipts.add(new Receipt(command.queue(), leased.queueUid(), new Delivery(leased.firstId(), leased.entry())));
    }

    private void onAccepted(DeliveryCommand.SettleCommand command, boolean flagged) {
        Delivery delivery = command.deliveries().get(0);
        Job job = job(command, delivery.id());
        if (command instanceof DeliveryCommand.Ack) {
            job.ending = OutcomeKind.DONE;
            note(Event.DONE_ALL_THE_SAME, job.cancelled);
        } else if (command instanceof DeliveryCommand.Nack) {
            job.entry = 0;
        } else {
            require(job.entry == delivery.entry() && job.ending == null, "the stale " + command + " was accepted");
            require(flagged == job.cancelled, command + " has the wrong flag");
            note(Event.TOLD_OF_CANCELLATION, flagged);
            job.progress = command instanceof StoreProgress progress && !flagged ? progress.value() : job.progress;
        }
    }

    /** The member may have restarted, compacted its log or installed a snapshot since it stored the progress. */
    private void check(SimulatedMember at) {
        if (isDown(at)) {
            return;
        }
        jobs.forEach((lookup, job) -> {
            StoredOutcome outcome = at.core.state().outcome(lookup);
            OutcomeKind kind = outcome.kind();
            OutcomeKind ending = job.ending == null && job.cancelled ? OutcomeKind.CANCELLED : job.ending;
            require(
                    kind.isPending() || kind == OutcomeKind.UNKNOWN || kind == OutcomeKind.NOT_KEPT || kind == ending,
                    at.name + " reports " + outcome + " instead of " + ending);
            if (outcome.progressBody() > 0) {
                require(
                        readsCommittedBody(at, outcome.bodyQueue(), outcome.progressBody()),
                        at.name + " cannot read " + outcome);
            }
        });
    }

    private void require(boolean invariant, String violation) {
        if (!invariant) {
            nodes.reportViolation("long job: " + violation);
        }
    }

    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        activeMembers.forEach(this::check);
        boolean drained = true;
        for (ReplicatedQueueStats queue : leader.core.state().allStats()) {
            if (owns(queue.name()) && queue.totalMessages() > 0) {
                drained = false;
                if (queue.depth() > 0) {
                    submit(leader, new Command.Take(queue.name(), 1_000, 0, true));
                }
            }
        }
        return drained;
    }

    /** The queues, the outcomes, and the records of settled deliveries. */
    @Override
    public long recordBytes() {
        return 1_000 + 20L * (receipts.size() + jobs.size());
    }

    @Override
    public void verify() {
        jobs.forEach((lookup, job) -> require(job.cancelled || job.ending != null, lookup + " was lost"));
    }
}
