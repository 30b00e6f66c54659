package io.raftqueue.internal.remote.server;

import io.raftqueue.internal.command.DeliveryCommand.Lease;
import io.raftqueue.internal.remote.ClientRequest.PollId;
import java.util.List;
import java.util.function.Consumer;

/** The leases of one long poll, at consecutive positions, before they are submitted. */
record PendingLeases(PollId poll, List<Lease> leases, Consumer<Submission> onSubmitted) {}
