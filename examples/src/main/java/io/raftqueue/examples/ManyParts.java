package io.raftqueue.examples;

import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import java.time.Duration;
import java.util.Objects;

/**
 * A job that splits itself into parts and adds up their results. Its payload is the number of parts. It occupies no handler
 * while it waits, and continues after a crash. The queue of the parts needs {@code keepOutcomes}.
 */
public record ManyParts(RaftQueue<Integer> parts) implements Handler<Integer> {

    /** How many parts were sent, how many of them were counted, and the sum of those. */
    public record Place(int sent, int done, int total, long sum) {}

    @Override
    public void handle(Delivery<Integer> job) {
        int total = job.payload();
        Place at = Objects.requireNonNullElse(job.checkpoint(Place.class), new Place(0, 0, total, 0));
        while (at.sent() < total) {
            parts.send(at.sent(), SendOptions.none().key(job.id() + "/" + at.sent()));
            at = new Place(at.sent() + 1, 0, total, 0);
            job.progress(at);
        }
        while (at.done() < total) {
            MessageOutcome part = parts.outcomeByKey(job.id() + "/" + at.done());
            Long result = part.result(Long.class);
            if (part.isPending()) {
                job.release(Duration.ofSeconds(5));
                return;
            } else if (result == null) {
                job.reject("part " + at.done() + " has no result: " + part);
                return;
            }
            at = new Place(total, at.done() + 1, total, at.sum() + result);
            job.progress(at);
        }
        job.setResult(at.sum());
    }
}
