package io.raftqueue.internal.remote.client;

/** The parts of a client that hold its requests in progress. They are replaced together when it recovers from an error. */
record Requests(
        RequestSender commands,
        ReadBarrierBatcher readBarriers,
        WaitingLeases waitingLeases,
        QueueWatcher watcher,
        OutcomePolls outcomeLookups,
        OutcomePolls outcomeWaits) {}
