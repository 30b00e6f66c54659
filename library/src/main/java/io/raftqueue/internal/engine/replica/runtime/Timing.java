package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The clock of a member, and the timeout from which those of Raft are derived.
 *
 * @param electionTimeout see {@link ConsensusOptions#of}
 * @param bootstrapAfter see {@link io.raftqueue.internal.engine.membership.LocalNode#bootstrapAfter}
 */
public record Timing(
        Clock clock, Duration electionTimeout, @Nullable Duration bootstrapAfter) {
    /** This machine's clock, with the default election timeout. */
    public static final Timing DEFAULT =
            new Timing(Clock.SYSTEM, ConsensusOptions.defaults().electionTimeoutMin());

    public Timing(Clock clock, Duration electionTimeout) {
        this(clock, electionTimeout, null);
    }
}
