package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.protocol.ClientRequest.PollId;
import java.util.List;
import java.util.function.Consumer;

/** The leases of one long poll, at consecutive positions, before they are submitted. */
record PendingLeases(PollId poll, List<Lease> leases, Consumer<Submission> onSubmitted) {}
