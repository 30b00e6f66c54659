package io.raftqueue.stock;

import java.util.List;

/**
 * A single-threaded cluster of one Raft implementation, driven by a {@link FaultSchedule}. It changes only through
 * these methods.
 */
public interface EngineCluster {
    int size();

    /** Delivers the oldest message on a link. Returns false if there is none. */
    boolean deliver(int from, int to);

    /** Lets the server process its inbox. Returns false if it was empty. */
    boolean work(int server);

    /** Advances the server's time, which may trigger retransmission, failure detection or an election. */
    void tick(int server);

    /** Delivers the next membership view, if the implementation uses views. Returns false if there is none. */
    boolean deliverView(int server);

    /** Triggers an election on the server, as an operator would. */
    void triggerElection(int server);

    boolean up(int server);

    boolean leads(int server);

    /** Submits a client write. The result is reported to the {@link RaftSafetyChecker}. */
    void write(int server, long value);

    /** Submits a client read of the number of writes. The result is reported to the {@link RaftSafetyChecker}. */
    void read(int server);

    /** Partitions the network into two sides and drops the messages in flight between them. */
    void partition(boolean[] side);

    /** Crashes the server without losing anything that it wrote to disk. */
    void crash(int server);

    void start(int server);

    /** Returns the values that the server has applied. */
    List<Long> values(int server);

    RaftSafetyChecker checker();

    /** Sets the steps to run while a server blocks inside one of these calls. */
    default void whileBlocked(Runnable steps) {}
}
