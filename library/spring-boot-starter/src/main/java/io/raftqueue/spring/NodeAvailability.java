package io.raftqueue.spring;

import io.raftqueue.RaftNode;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Hides the readiness that Spring Boot declares at startup, which {@link AvailabilityMonitor} can only withdraw afterwards. A
 * probe in between would let a platform stop an old instance before the new one has joined.
 */
final class NodeAvailability extends ApplicationAvailabilityBean {
    private volatile @Nullable RaftNode node;

    /** Not a constructor argument, because an application's node may depend on this bean. */
    void follow(RaftNode node) {
        this.node = node;
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> type) {
        S state = super.getState(type);
        RaftNode followed = node;
        return state == ReadinessState.ACCEPTING_TRAFFIC
                        && followed != null
                        && !followed.status().ready()
                ? type.cast(ReadinessState.REFUSING_TRAFFIC)
                : state;
    }
}
