package io.raftqueue.benchmark.server;

/** Where an application's senders and handlers run. */
enum Place {
    LEADER,
    FOLLOWER,
    /** In a process of its own, which is connected to the leader. */
    CLIENT
}
