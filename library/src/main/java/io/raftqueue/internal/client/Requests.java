package io.raftqueue.internal.client;

import io.raftqueue.internal.model.protocol.ClientRequest;
import java.util.Set;

/** The parts of a client that hold its requests in progress. They are replaced together when it recovers from an error. */
record Requests(
        RequestSender commands,
        ReadBarrierBatcher readBarriers,
        DemandPolls demands,
        QueueWatcher watcher,
        Set<ClientRequest.Watch> watched,
        OutcomePolls outcomeLookups,
        OutcomePolls outcomeWaits) {}
