package io.raftqueue.internal.engine.consensus;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A listener that ignores all events. */
class NoOpConsensusListener implements ConsensusListener {
    @Override
    public void configurationChanged(Configuration newest, long index, boolean committed) {}

    @Override
    public void roleChanged(RaftRole from, RaftRole to, long term) {}

    @Override
    public void leaderChanged(@Nullable UUID leader, long term) {}

    @Override
    public void serving(long term) {}

    @Override
    public void readReady(long readId, long index) {}

    @Override
    public void snapshotNeeded(Member follower, long term) {}
}
