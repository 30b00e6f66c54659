package io.raftqueue.spring;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Hides the readiness that Spring Boot declares at startup, which {@link AvailabilityMonitor} can only withdraw afterwards. A
 * probe in between would let a platform stop an old instance before the new one has joined and subscribed.
 */
final class NodeAvailability extends ApplicationAvailabilityBean {
    private volatile BooleanSupplier ready = () -> true;

    /** Not a constructor argument, because an application's node may depend on this bean. */
    void follow(BooleanSupplier ready) {
        this.ready = ready;
    }

    @Override
    public <S extends AvailabilityState> @Nullable S getState(Class<S> type) {
        S state = super.getState(type);
        return state == ReadinessState.ACCEPTING_TRAFFIC && !ready.getAsBoolean()
                ? type.cast(ReadinessState.REFUSING_TRAFFIC)
                : state;
    }
}
