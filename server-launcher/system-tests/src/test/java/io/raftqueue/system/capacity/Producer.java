package io.raftqueue.system.capacity;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/** Sends to the targets in turn, until even single messages are refused or a bound of work is reached. */
final class Producer {
    private static final int MAX_BATCH_BYTES = 15 << 20;
    private static final int MAX_BATCH_COPIES = 100_000;

    /** A round has concurrent batches up to these limits, and at least one. */
    private static final int ROUND_BATCHES = 200;

    private static final int ROUND_COPIES = 10_000;
    private static final int ROUND_BYTES = 2 << 20;

    private static final int BUSY_MESSAGE_BYTES = 256 << 10;

    /** Longer than the interval at which a node measures its state. */
    private static final long BACKOFF_MILLIS = 120;

    private final Shape shape;
    private final RaftQueueClient client;
    private final List<Topology.Target> targets;
    private final Ledger ledger;
    private final Refusals refusals;
    private final Workers workers;
    private final Messages messages;
    private final int fanOut;
    private int batchSize;
    private long batches;
    private long refusedInARow;
    private long copies;
    private long copiesAtPause;
    private long busyBytes;

    Producer(Shape shape, RaftQueueClient client, List<Topology.Target> targets, Ledger ledger, Refusals refusals) {
        this.shape = shape;
        this.client = client;
        this.targets = targets;
        this.ledger = ledger;
        this.refusals = refusals;
        workers = new Workers(shape, client, ledger, refusals);
        messages = new Messages(shape);
        fanOut = targets.get(0).receivers().get(0).size();
        int allowed = Math.min(
                MAX_BATCH_BYTES / (messages.bytesEach() + Ledger.OVERHEAD_BYTES),
                MAX_BATCH_COPIES / Math.max(1, shape.get(Size.SUBSCRIBERS)));
        // Each target, and each tenant with batches of its own, should get two turns within the bound of work.
        long affordable = maxCopies() / fanOut / senders() / 2;
        batchSize = (int) Math.max(1, Math.min(affordable, Math.min(allowed, shape.get(Size.BATCH))));
    }

    private long senders() {
        int tenants = shape.get(Size.TENANTS);
        return Math.max(targets.size(), tenants <= Messages.FEW_TENANTS ? tenants : 1);
    }

    private long maxCopies() {
        long byBytes =
                ((long) shape.get(Setup.MAX_MB) << 20) / (1 + shape.get(Size.BUSY_FACTOR)) / messages.bytesEach();
        return Math.min(byBytes, shape.get(Setup.MAX_COPIES));
    }

    /** Continues up to this fraction of the bounds of work. */
    void fillTo(double fraction) throws InterruptedException {
        while (batchSize > 0
                && copies < fraction * maxCopies()
                && batches + workers.calls() < fraction * shape.get(Setup.MAX_CALLS)) {
            sendRound();
            workers.consume();
            passBusyTraffic();
            if (refusedInARow > Math.min(senders(), ROUND_BATCHES)) {
                backOff();
            }
        }
    }

    /** The calls in flight count against the limits too. So the node is full only if it still refuses after a pause. */
    private void backOff() throws InterruptedException {
        if (copies == copiesAtPause) {
            batchSize = batchSize == 1 ? 0 : Math.max(1, batchSize / 8);
        } else {
            Thread.sleep(BACKOFF_MILLIS);
        }
        copiesAtPause = copies;
        refusedInARow = 0;
    }

    private record Batch(Topology.Target target, List<Messages.Outgoing> messages, CompletableFuture<?> result) {}

    private void sendRound() {
        int roundCopies = (int) Math.min(maxCopies() / 4, Math.min(ROUND_COPIES, ROUND_BYTES / messages.bytesEach()));
        int count = Math.max(1, Math.min(ROUND_BATCHES, roundCopies / fanOut / batchSize));
        for (Batch batch : Stream.generate(this::sendBatch).limit(count).toList()) {
            try {
                batch.result().join();
                refusedInARow = 0;
                confirm(batch);
            } catch (CompletionException e) {
                refusals.judge(e);
                refusedInARow++;
            }
        }
    }

    private Batch sendBatch() {
        long turn = batches / targets.size();
        Topology.Target target = targets.get((int) (batches++ % targets.size()));
        List<Messages.Outgoing> batch =
                Stream.generate(() -> messages.next(turn)).limit(batchSize).toList();
        var options = new IdentityHashMap<byte[], SendOptions>(batchSize);
        batch.forEach(message -> options.put(message.payload(), message.options()));
        return new Batch(
                target,
                batch,
                client.queue(target.name(), PayloadCodec.bytes())
                        .sendAllAsync(
                                batch.stream().map(Messages.Outgoing::payload).toList(), options::get));
    }

    private void confirm(Batch batch) {
        for (Messages.Outgoing message : batch.messages()) {
            for (String receiver : batch.target().receivers().get(message.type())) {
                ledger.confirmed(receiver, message.payload());
                workers.offer(receiver);
                copies++;
            }
        }
    }

    private void passBusyTraffic() {
        RaftQueue<byte[]> busy = client.queue(Topology.BUSY_QUEUE, PayloadCodec.bytes());
        long due = copies * messages.bytesEach() * shape.get(Size.BUSY_FACTOR);
        for (; busyBytes < due; busyBytes += BUSY_MESSAGE_BYTES) {
            try {
                busy.send(new byte[BUSY_MESSAGE_BYTES]);
            } catch (RaftQueueException e) {
                refusals.judge(e);
            }
            busy.purge();
        }
    }

    long copies() {
        return copies;
    }

    long backlogBytes() {
        return ledger.backlogBytes(messages.bytesEach());
    }

    /** Returns how many messages the average tenant has sent to the average queue that stores them. */
    long messagesPerTenant() {
        return copies / fanOut / targets.size() / Topology.types(shape) / Math.max(1, shape.get(Size.TENANTS));
    }

    @Override
    public String toString() {
        return copies + " messages in " + batches + " batches";
    }
}
