package io.raftqueue.benchmark.server;

import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.DrivenJvm;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.function.Consumer;

/** A queue of a node or a client with its defaults, which for a node include JMX. */
final class EmbeddedRaftQueue implements EmbeddedQueue {
    private final RaftQueue<byte[]> queue;

    EmbeddedRaftQueue(RaftQueue<byte[]> queue) {
        this.queue = queue;
    }

    /** Runs a standalone node. The argument is the data directory. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> new EmbeddedLoad(new EmbeddedRaftQueue(RaftQueue.builder(PayloadCodec.bytes())
                .directory(Path.of(arguments[0]))
                .standalone()
                .start())));
    }

    @Override
    public Sender blockingSender() {
        return (body, onDisk) -> {
            queue.send(body);
            onDisk.run();
        };
    }

    @Override
    public Sender asyncSender() {
        return (body, onDisk) -> queue.sendAsync(body).whenComplete((id, failure) -> {
            if (failure != null) {
                DrivenJvm.halt(failure);
            }
            onDisk.run();
        });
    }

    @Override
    public AutoCloseable consume(Worker worker, Consumer<byte[]> handler) {
        return (worker == Worker.PIPELINED ? queue.pipelined() : queue)
                .subscribe(worker.handlers, delivery -> handler.accept(delivery.payload()));
    }

    @Override
    public KeyedSender keyedSender() {
        return (key, body) -> queue.send(body, SendOptions.none().key(key));
    }

    @Override
    public void startHandlers(int count, Consumer<byte[]> handler) {
        queue.subscribe(count, delivery -> handler.accept(delivery.payload()));
    }

    @Override
    public boolean isEmpty() {
        return queue.size() == 0
                && queue.inspect(EnumSet.allOf(MessageState.class), 0, 1).isEmpty();
    }
}
