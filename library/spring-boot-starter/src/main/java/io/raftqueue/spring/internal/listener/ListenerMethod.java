package io.raftqueue.spring.internal.listener;

import io.micrometer.observation.Observation;
import io.raftqueue.CodecException;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.model.spi.FailureScope;
import io.raftqueue.internal.node.worker.HeldMessage;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueScheduled;
import io.raftqueue.spring.internal.schedule.JobRuns;
import io.raftqueue.spring.internal.schedule.JobTimer;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.Observations;
import io.raftqueue.spring.internal.support.WorkerSpan;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/**
 * A validated {@link QueueListener} or {@link QueueScheduled} method, and its adapter to a worker.
 *
 * @param name the class and the method, for logs and metrics
 * @param method invocable on {@code bean}, which may be a proxy
 * @param timer sends the messages of a scheduled method; null for a listener
 */
record ListenerMethod(
        String name,
        Object bean,
        Method method,
        Parameter parameter,
        RaftQueue<?> queue,
        WorkerOptions options,
        int batchSize,
        Duration linger,
        Observations observations,
        @Nullable JobTimer timer) {
    private static final Logger LOG = Loggers.of(ListenerMethod.class);

    /** What the method receives of each message. */
    enum View {
        NOTHING,
        PAYLOAD,
        MESSAGE,
        DELIVERY;

        Object of(Delivery<?> delivery) {
            return switch (this) {
                case PAYLOAD -> delivery.payload();
                case MESSAGE -> delivery.message();
                case DELIVERY, NOTHING -> delivery;
            };
        }
    }

    /** The shape of the method's parameter. */
    record Parameter(boolean batch, View view, Type payloadType) {
        /**
         * @param owner the bean's class, which may bind type variables
         * @throws IllegalArgumentException if a listener cannot have a parameter of this type
         */
        static Parameter of(Type declared, Class<?> owner) {
            Type type = GenericTypeResolver.resolveType(declared, owner);
            Class<?> raw = rawClass(type);
            if (raw == Deliveries.class || (raw != List.class && Collection.class.isAssignableFrom(raw))) {
                throw new IllegalArgumentException("its parameter is a " + raw.getSimpleName()
                        + ": use List<T> for a batch, or Message<T> for a payload that is a collection");
            }
            Type element = raw == List.class ? argument(type, owner) : type;
            Class<?> wrapper = rawClass(element);
            View view =
                    wrapper == Delivery.class ? View.DELIVERY : wrapper == Message.class ? View.MESSAGE : View.PAYLOAD;
            Type payload = view == View.PAYLOAD ? element : argument(element, owner);
            if (!(payload instanceof Class || payload instanceof ParameterizedType)) {
                throw new IllegalArgumentException("its payload type " + payload.getTypeName() + " is not concrete");
            }
            if (rawClass(payload).getName().startsWith("org.springframework.messaging.")) {
                throw new IllegalArgumentException(
                        "its parameter is a " + rawClass(payload).getName() + ": use io.raftqueue.Message");
            }
            return new Parameter(raw == List.class, view, payload);
        }

        private static Class<?> rawClass(Type type) {
            return ResolvableType.forType(type).toClass();
        }

        /** Kotlin compiles {@code List<Order>} to {@code List<? extends Order>} unless the class is final. */
        private static Type argument(Type type, Class<?> owner) {
            if (type instanceof ParameterizedType parameterized) {
                Type argument = parameterized.getActualTypeArguments()[0];
                return argument instanceof WildcardType wildcard && wildcard.getUpperBounds()[0] != Object.class
                        ? GenericTypeResolver.resolveType(wildcard.getUpperBounds()[0], owner)
                        : argument;
            }
            throw new IllegalArgumentException(type.getTypeName() + " has no type argument");
        }
    }

    Worker subscribe() {
        var results = new ListenerResults(name, queue);
        JobTimer job = timer;
        if (job != null) {
            return queue.subscribe(options, tick -> JobRuns.run(job.timers(), tick, () -> handle(tick, results)));
        }
        return parameter.batch()
                ? queue.subscribe(options, batchSize, linger, this::handleBatch)
                : queue.subscribe(options, delivery -> handle(delivery, results));
    }

    private void handle(Delivery<?> delivery, ListenerResults results) throws Exception {
        Observation observation = observations.listener(queue.name(), name, () -> headers(delivery));
        if (!observation.isNoop()) {
            WorkerSpan.replace();
        }
        if (delivery instanceof FailureScope failure) {
            failure.reportFailureIn(observation::openScope);
        }
        observe(
                observation,
                List.of(delivery),
                () -> results.store(delivery, invoke(parameter.view().of(delivery))));
    }

    /** The messages of a batch have different traces, so the batch starts its own. */
    private void handleBatch(Deliveries<?> deliveries) throws Exception {
        List<Object> arguments = new ArrayList<>();
        Set<Long> brokenRuns = new HashSet<>();
        for (Delivery<?> delivery : deliveries) {
            long run = delivery instanceof HeldMessage held ? held.runInBatch() : 0;
            if (run != 0 && brokenRuns.contains(run)) {
                continue; // the nack has returned it to the queue
            }
            try {
                arguments.add(parameter.view().of(delivery));
            } catch (CodecException e) { // one poison message must not fail the others
                LOG.warn("{} skips a message, which will be retried: {}", name, e.getMessage());
                delivery.nack(ErrorText.of(e));
                brokenRuns.add(run);
            }
        }
        if (!arguments.isEmpty()) {
            observe(observations.listener(queue.name(), name, Map::of), deliveries.all(), () -> invoke(arguments));
        }
    }

    /** A job that stops because it was cancelled, or has lost its lease, is no error in metrics and traces. */
    private static void observe(
            Observation observation,
            List<? extends Delivery<?>> deliveries,
            Observation.CheckedRunnable<Exception> listener)
            throws Exception {
        observation.start();
        try (Observation.Scope unused = observation.openScope()) {
            listener.run();
        } catch (Throwable e) {
            if (deliveries.stream()
                    .noneMatch(each -> each instanceof LeasedDelivery<?> leased && leased.isStoppedBy(e))) {
                observation.error(e);
            }
            throw e;
        } finally {
            observation.stop();
        }
    }

    private static Map<String, String> headers(Delivery<?> delivery) {
        try {
            return delivery.message().headers();
        } catch (CodecException e) { // thrown again when the payload is used, which a Delivery parameter may handle
            return e.undecoded() == null ? Map.of() : e.undecoded().headers();
        }
    }

    private @Nullable Object invoke(Object argument) throws Exception {
        try {
            return method.invoke(bean, parameter.view() == View.NOTHING ? new Object[0] : new Object[] {argument});
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowException(e.getTargetException());
            throw e; // not reached
        }
    }
}
