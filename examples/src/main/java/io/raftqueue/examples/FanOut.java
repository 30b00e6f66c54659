package io.raftqueue.examples;

import io.raftqueue.QueueProvider;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.util.List;

/** Publishes an event to the queue of each subscriber in one step, so that all of them get it or none does. */
public final class FanOut {
    private FanOut() {}

    /**
     * Safe to call again with the same id after any failure or crash, within the queues' deduplication window.
     *
     * @param subscribers the names of up to 100 queues
     */
    public static void publish(QueueProvider queues, List<String> subscribers, String eventId, String event) {
        SendOptions once = SendOptions.none().key(eventId);
        queues.sendAtomically(sends ->
                subscribers.forEach(name -> sends.send(queues.queue(name, PayloadCodec.string()), event, once)));
    }
}
