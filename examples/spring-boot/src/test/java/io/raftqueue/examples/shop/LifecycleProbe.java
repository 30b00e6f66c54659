package io.raftqueue.examples.shop;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.transport.ReceiverContext;
import io.raftqueue.spring.QueueTemplate;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/** The shop, printing when it is ready, when its shutdown begins and when each handler of shipping starts. */
class LifecycleProbe implements ObservationHandler<ReceiverContext<Map<String, String>>> {
    static final String READY = "probe: ready";
    static final String CLOSING = "probe: closing";
    static final String HANDLER = "probe: handler ";

    public static void main(String[] arguments) {
        SpringApplication.run(new Class<?>[] {ShopApplication.class, LifecycleProbe.class}, arguments);
    }

    @EventListener(ApplicationReadyEvent.class)
    void ready() {
        System.out.println(READY);
    }

    /** Holds up the shutdown, so that workers which had not stopped by now would show. */
    @EventListener(ContextClosedEvent.class)
    void closing() {
        System.out.println(CLOSING);
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
        return "raftqueue.listener".equals(context.getName());
    }

    @Override
    public void onStart(ReceiverContext<Map<String, String>> context) {
        if (context.getLowCardinalityKeyValue("queue").getValue().equals("shipping")) {
            System.out.println(HANDLER + context.getCarrier().get(QueueTemplate.OUTBOX_ID));
        }
    }
}
