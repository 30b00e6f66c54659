package io.raftqueue.internal.model.backend;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;

/** The refusal of a feature that not every member has. */
public final class UpgradeRequired {

    private UpgradeRequired() {}

    /** Takes a {@link io.raftqueue.internal.model.command.CommandCodec#capability} and a {@link QueueBackend#describeState}. */
    public static NoLeaderException of(String capability, String state) {
        return new NoLeaderException(
                ErrorCause.of(ErrorCode.UPGRADE_REQUIRED),
                "not applied: not every member of the cluster is known to run a release that " + capability
                        + "; upgrade them, or retry when they are up (" + state + ")");
    }
}
