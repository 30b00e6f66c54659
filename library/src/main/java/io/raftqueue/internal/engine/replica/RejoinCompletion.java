package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.log.SegmentedLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the rejoin of a node that started with a damaged log. The entry that adds its new incarnation also removes the old one.
 * Once the node has stored that entry and knows that it is committed, the new log has everything that the old one had
 * acknowledged, whether the node goes on to vote or remains a standby. Owned by the Raft thread.
 */
final class RejoinCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(RejoinCompletion.class);

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private volatile boolean finishing;

    RejoinCompletion(Environment env, Consensus consensus) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
    }

    void tick() {
        if (log.isRejoining() && !finishing && hasNewCopy()) {
            finishing = true;
            env.background().execute(() -> {
                try {
                    if (log.finishRejoin()) {
                        LOG.info(
                                "{} has rejoined its cluster, and deleted its damaged log",
                                env.self().name());
                    }
                } finally {
                    finishing = false;
                }
            });
        }
    }

    private boolean hasNewCopy() {
        return consensus.member(env.self().incarnation()) != null
                && consensus.configurationCommitted()
                && log.durableIndex() >= consensus.configurationIndex();
    }
}
