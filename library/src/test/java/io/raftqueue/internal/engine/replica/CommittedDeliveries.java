package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Setting;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Models the effect of committed commands on each message of one leased queue, and checks the delivery guarantees: no
 * message is delivered while it is leased or after it is done, first deliveries are in order, and the stats add up.
 */
final class CommittedDeliveries implements CommittedHistory.ApplyListener {
    /** The state of one message. */
    static final class Job {
        final long id;
        final long value;
        /** The number of deliveries since the message was sent or requeued. */
        int deliveries;

        long entry;
        /** The cluster time at which the lease expires, or 0 if the message is not leased. */
        long until;
        /** The earliest cluster time at which the message may be delivered. */
        long notBefore;

        boolean fenced;
        boolean released;
        boolean dead;
        boolean gone;
        boolean acked;

        Job(long id, long value) {
            this.id = id;
            this.value = value;
        }

        @Override
        public String toString() {
            return "message " + id + ", delivery " + deliveries + " of entry " + entry + (gone ? ", gone" : "")
                    + (dead ? ", dead" : "") + (until > 0 ? ", leased until " + until : "");
        }
    }

    /** Notified when a message is redelivered because its lease expired without an ack or nack. */
    interface ExpiryListener {
        void onDelivered(Job job, long endedEntry);
    }

    private final String queue;
    private final Consumer<String> onViolation;
    private final ExpiryListener expiry;
    private final TreeMap<Long, Job> jobs = new TreeMap<>();
    private long maxDeliveries = Setting.MAX_DELIVERIES.initial();
    private long retryDelay = Setting.RETRY_DELAY.initial();
    private long lastFirstDeliveredId;
    private long taken;
    private long deadLettered;
    long acked;
    long redelivered;
    long rewritten;

    CommittedDeliveries(String queue, Consumer<String> onViolation, ExpiryListener expiry) {
        this.queue = queue;
        this.onViolation = onViolation;
        this.expiry = expiry;
    }

    @Nullable
    Job job(long id) {
        return jobs.get(id);
    }

    @Override
    public void applied(long index, long time, CommandBatch batch, List<Result> results) {
        jobs.values().forEach(job -> expireLease(job, time));
        for (int i = 0; i < results.size(); i++) {
            Command command = batch.commands().get(i);
            if (command.queue().equals(queue)) {
                applied(index, time, command, results.get(i));
            }
        }
    }

    @Override
    public void noLeaderFor(long millis) {
        jobs.values().forEach(job -> job.until += job.until > 0 ? millis : 0);
    }

    private void expireLease(Job job, long time) {
        if (job.until > 0 && job.until <= time) {
            job.until = 0;
            if (job.deliveries >= maxDeliveries) {
                deadLetter(job);
            }
        }
    }

    private void deadLetter(Job job) {
        deadLettered++;
        job.until = 0;
        job.dead = true;
        job.fenced = true;
    }

    private void applied(long index, long time, Command command, Result result) {
        if (result instanceof Result.Sent sent) {
            for (int i = 0; i < sent.count(); i++) {
                long id = sent.firstId() + i;
                if (jobs.put(id, new Job(id, NodeWorkers.value(command.body(i)))) != null) {
                    onViolation.accept("applied twice: message " + id + " of " + queue);
                }
            }
        } else if (command instanceof Command.Configure configure) {
            maxDeliveries = configure.settings().getOrDefault(Setting.MAX_DELIVERIES, maxDeliveries);
            retryDelay = configure.settings().getOrDefault(Setting.RETRY_DELAY, retryDelay);
        } else if (result instanceof Result.Leased leased) {
            for (int i = 0; i < leased.count(); i++) {
                onDelivered(leased, leased.firstId() + i, index, time);
            }
        } else if (result instanceof Result.Taken run) {
            for (int i = 0; i < run.count(); i++) {
                Job job = requireAvailable(run.firstId() + i, time);
                job.gone = true;
                taken++;
            }
        } else if (command instanceof DeliveryCommand.Ack ack && result instanceof Result.Settled settled) {
            settled(ack.deliveries(), settled, this::acked);
        } else if (command instanceof DeliveryCommand.Nack nack && result instanceof Result.Settled settled) {
            settled(nack.deliveries(), settled, (job, last) -> onNack(job, last, nack, time));
        } else if (command instanceof DeliveryCommand.Extend extend && result instanceof Result.Settled settled) {
            settled(extend.deliveries(), settled, (job, last) -> {
                if (last) {
                    job.until = Math.max(job.until, time + extend.leaseMillis());
                } else {
                    onViolation.accept("extended: " + job + ", by a worker that does not hold the lease");
                }
            });
        } else if (command instanceof Rewrite) {
            rewritten += command.bodies();
        } else if (command instanceof DeliveryCommand.RequeueEdited edit
                && result instanceof Result.Requeued requeued) {
            onEdited(jobs.get(edit.id()), requeued.count());
        } else if (command instanceof DeliveryCommand.MakeReady ready && result instanceof Result.Requeued requeued) {
            onMadeReady(jobs.get(ready.id()), requeued.count());
        } else if (command instanceof DeliveryCommand.Requeue && result instanceof Result.Requeued requeued) {
            jobs.values().stream()
                    .filter(job -> job.dead)
                    .limit(requeued.count())
                    .forEach(job -> {
                        job.dead = false;
                        job.deliveries = 0;
                    });
        }
    }

    private void onEdited(Job job, int count) {
        if (job.dead != (count == 1)) {
            onViolation.accept("edited: " + count + " reported for " + job);
        } else if (job.dead) {
            job.dead = false;
            job.deliveries = 0;
        }
    }

    private void onMadeReady(Job job, int count) {
        if (count == 0 ? job.until > 0 : job.gone || job.dead) {
            onViolation.accept("made ready: " + count + " reported for " + job);
        } else if (count == 1) {
            job.deliveries -= job.until > 0 ? 1 : 0;
            job.released |= job.until > 0;
            job.fenced = true;
            job.until = 0;
            job.notBefore = 0;
        }
    }

    /** Returns the message, after checking that it is available for delivery. */
    private Job requireAvailable(long id, long time) {
        Job job = jobs.get(id);
        if (job == null || job.gone || job.dead || job.until > 0 || job.notBefore > time) {
            onViolation.accept("delivery: " + (job == null ? "message " + id + " was never sent" : job)
                    + ", is delivered at " + time);
            return job == null ? new Job(id, 0) : job;
        }
        return job;
    }

    private void onDelivered(Result.Leased leased, long id, long index, long time) {
        Job job = requireAvailable(id, time);
        if (job.entry == 0 && id < lastFirstDeliveredId) {
            onViolation.accept("order: message " + id + " is first delivered after message " + lastFirstDeliveredId);
        }
        if (job.entry > 0) {
            redelivered += job.released ? 0 : 1;
            job.released = false;
            if (!job.fenced) {
                expiry.onDelivered(job, job.entry);
            }
        } else {
            lastFirstDeliveredId = id;
        }
        job.deliveries++;
        job.entry = index;
        job.fenced = false;
        job.notBefore = 0;
        job.until = time + leased.leaseMillis();
        if (leased.deliveryCount() != job.deliveries || leased.entry() != index) {
            onViolation.accept("delivery count: " + job + ", is delivered as " + leased);
        }
    }

    private interface SettleAction {
        void settle(Job job, boolean last);
    }

    /**
     * @param action called for each delivery that was not rejected as stale, with whether it is the latest one
     */
    private void settled(List<Delivery> deliveries, Result.Settled settled, SettleAction action) {
        for (int i = 0; i < deliveries.size(); i++) {
            Job job = jobs.get(deliveries.get(i).id());
            boolean last = job != null && job.entry == deliveries.get(i).entry() && !job.fenced && !job.gone;
            if (settled.stale().contains(i)) {
                if (last) {
                    onViolation.accept("stale: reported to the holder of " + job + ", although it was not redelivered");
                }
            } else if (job == null || job.entry != deliveries.get(i).entry()) {
                onViolation.accept("fenced: " + job + ", was settled by delivery " + deliveries.get(i));
            } else {
                action.settle(job, last);
            }
        }
    }

    private void acked(Job job, boolean last) {
        if (last) {
            job.until = 0;
            job.gone = true;
            job.acked = true;
            acked++;
        } else if (!job.acked) {
            onViolation.accept("acked: reported to the holder of " + job + ", although it was not acknowledged");
        }
    }

    private void onNack(Job job, boolean last, DeliveryCommand.Nack nack, long time) {
        if (!last) {
            return; // a duplicate nack
        }
        job.fenced = true;
        if (job.until == 0 && nack.nackType() == NackType.RETRY) {
            return; // the lease expiry has already counted this failure
        }
        job.until = 0;
        if (nack.nackType() == NackType.REJECT) {
            deadLetter(job);
        } else if (nack.nackType() == NackType.RELEASE) {
            job.deliveries--;
            job.released = true;
        } else if (job.deliveries >= maxDeliveries) {
            deadLetter(job);
        } else {
            job.notBefore = time + (nack.delayMillis() < 0 ? 3 * retryDelay / 4 : nack.delayMillis());
        }
    }

    /** Checks that the state machine's stats match the model. */
    void compare(ReplicatedQueueStats stats) {
        long dead = jobs.values().stream().filter(job -> job.dead).count();
        long out = stats.depth()
                + stats.deliveries().leased()
                + stats.deliveries().delayed()
                + stats.deliveries().dead()
                + stats.deliveries().acked()
                + stats.taken()
                + stats.purged();
        if (stats.sent() != jobs.size()
                || out != jobs.size()
                || stats.deliveries().acked() != acked
                || stats.taken() != taken
                || stats.deliveries().dead() != dead
                || stats.deliveries().redelivered() != redelivered
                || stats.deliveries().deadLettered() != deadLettered) {
            onViolation.accept(
                    "counts: " + jobs.size() + " were sent, " + acked + " acknowledged, " + taken + " taken, "
                            + dead
                            + " are dead letters, " + deadLettered + " ever were, " + redelivered
                            + " were redelivered; the stats are "
                            + stats);
        }
    }
}
