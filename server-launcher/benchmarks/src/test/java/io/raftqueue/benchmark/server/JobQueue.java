package io.raftqueue.benchmark.server;

import java.util.function.Consumer;

/** What {@link JobLoad} needs of a compared system. */
interface JobQueue {
    /** For one thread at a time. */
    interface KeyedSender {
        /** Returns when the job is on disk. */
        void send(String idempotencyKey, byte[] body) throws Exception;
    }

    KeyedSender keyedSender() throws Exception;

    /** Runs handlers for the rest of the JVM's life. Each job is acknowledged when its handler returns. */
    void startHandlers(int count, Consumer<byte[]> handler) throws Exception;

    /** Whether every message is acknowledged. */
    boolean isEmpty() throws Exception;
}
