package io.raftqueue.benchmark.server;

import java.util.function.Consumer;

/** One durable queue of a compared system that runs in this JVM. */
interface EmbeddedQueue extends JobQueue {
    /** For one thread at a time. */
    interface Sender {
        void send(byte[] body, Runnable onDisk) throws Exception;
    }

    /** The ways to consume. */
    enum Worker {
        /** Each ack is on disk before the next message is handled. */
        STRICT(1),
        /** Keeps the order, but a crash may repeat several messages. */
        PIPELINED(1),
        PARALLEL(8);

        final int handlers;

        Worker(int handlers) {
            this.handlers = handlers;
        }
    }

    /** Returns a sender whose calls return when the message is on disk. */
    Sender blockingSender() throws Exception;

    Sender asyncSender() throws Exception;

    /** Consumes the queue until the result is closed. */
    AutoCloseable consume(Worker worker, Consumer<byte[]> handler) throws Exception;
}
