package io.raftqueue.spring.internal.listener;

import io.raftqueue.Backoff;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.spring.PayloadCodecFactory;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueScheduled;
import io.raftqueue.spring.WorkerOptionsCustomizer;
import io.raftqueue.spring.internal.declaration.ListenerSubscription;
import io.raftqueue.spring.internal.listener.AnnotatedMethods.Found;
import io.raftqueue.spring.internal.listener.ListenerMethod.Parameter;
import io.raftqueue.spring.internal.listener.ListenerMethod.View;
import io.raftqueue.spring.internal.schedule.DisabledJob;
import io.raftqueue.spring.internal.schedule.JobTimer;
import io.raftqueue.spring.internal.schedule.Schedule;
import io.raftqueue.spring.internal.support.CodecWithResults;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.Observations;
import io.raftqueue.spring.internal.support.SetupException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Validates the {@link QueueListener} and {@link QueueScheduled} methods, and binds each to its outermost proxy. */
public final class ListenerScanner {
    private static final Logger LOG = Loggers.of(ListenerScanner.class);
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization",
            ListenerScanner.class.getClassLoader());
    private static final int DEFAULT_BATCH_SIZE = 100;
    private static final int MAX_BATCH_SIZE = 1_000;

    /** The default {@code maxRun} of a job, which stands for none. */
    private static final Duration UNLIMITED = Duration.ofDays(36_500);

    private final ConfigurableListableBeanFactory beans;
    private final QueueProvider provider;
    private final PayloadCodecFactory codecs;
    private final ObjectProvider<WorkerOptionsCustomizer> customizers;
    private final Observations observations;
    private final Duration drain;
    private final boolean pipelinedByDefault;
    private final List<DisabledJob> disabledJobs = new ArrayList<>();
    private final List<ListenerSubscription> subscriptions = new ArrayList<>();

    public ListenerScanner(
            ConfigurableListableBeanFactory beans,
            QueueProvider provider,
            PayloadCodecFactory codecs,
            ObjectProvider<WorkerOptionsCustomizer> customizers,
            Observations observations,
            Duration drain,
            boolean pipelinedByDefault) {
        if (drain.isNegative()) {
            throw new SetupException("raftqueue.drain is negative.", "Set it to 0 or more.");
        }
        followTransactions(provider);
        this.beans = beans;
        this.provider = provider;
        this.codecs = codecs;
        this.customizers = customizers;
        this.observations = observations;
        this.drain = drain;
        this.pipelinedByDefault = pipelinedByDefault;
    }

    /** Covers every delivery of the node or client, also those of workers that the application starts itself. */
    private static void followTransactions(QueueProvider provider) {
        if (HAS_TRANSACTIONS && InternalNode.behind(provider) instanceof ReplicatedNode node) {
            node.followTransactions(SpringTransactions::new);
        }
    }

    /** A wrapper may hide its node, but return the node's own handles. */
    private static void followTransactions(RaftQueue<?> queue) {
        try {
            followTransactions(queue.node());
        } catch (UnsupportedOperationException e) {
            LOG.debug("queue {} is the application's own implementation", queue.name(), e);
        }
    }

    List<ListenerMethod> scan() {
        List<ListenerMethod> listeners = new ArrayList<>();
        for (Found found : AnnotatedMethods.in(beans)) {
            Object bean = beans.getBean(found.beanName());
            try {
                checkSignature(bean, found.type(), found.method());
                if (found.annotation() instanceof QueueScheduled scheduled) {
                    job(found, bean, scheduled).ifPresent(listeners::add);
                } else {
                    var annotation = (QueueListener) found.annotation();
                    listeners.add(listener(found, bean, annotation));
                    subscription(found, annotation).ifPresent(subscriptions::add);
                }
            } catch (IllegalArgumentException | IllegalStateException | BeansException e) {
                throw new SetupException(
                        found + " is invalid: " + e.getMessage(),
                        found.annotation() instanceof QueueScheduled
                                ? "A job is a void instance method with no parameter or an Instant. Its cron has six"
                                        + " fields, from the second to the day of the week, such as \"0 30 2 * * *\"."
                                : "A listener is an instance method with one parameter: T, Message<T>, Delivery<T>,"
                                        + " or a List of one of them. Check its attributes too.",
                        e);
            }
        }
        listeners.forEach(listener -> followTransactions(listener.queue()));
        listeners.stream()
                .collect(Collectors.groupingBy(listener -> listener.queue().name()))
                .forEach(ListenerScanner::checkSharing);
        return listeners;
    }

    /** Returns the jobs that {@link #scan} has left out. */
    List<DisabledJob> disabledJobs() {
        return List.copyOf(disabledJobs);
    }

    /** Returns the subscriptions that {@link #scan} has found, each once. Throws if they contradict each other. */
    List<ListenerSubscription> subscriptions() {
        Map<String, ListenerSubscription> byName = new LinkedHashMap<>();
        for (ListenerSubscription each : subscriptions) {
            ListenerSubscription other = byName.putIfAbsent(each.name(), each);
            if (other != null && !other.subscription().equals(each.subscription())) {
                throw new SetupException(
                        other.listener() + " and " + each.listener() + " subscribe " + each.name()
                                + " with a different filter or dropWhenFull, but a queue has one subscription to a topic.",
                        "Give each listener a queue of its own.");
            }
        }
        return List.copyOf(byName.values());
    }

    private Optional<ListenerSubscription> subscription(Found found, QueueListener annotation) {
        require(
                !annotation.topic().isEmpty() || (annotation.filter().length == 0 && !annotation.dropWhenFull()),
                "filter and dropWhenFull need a topic");
        String topic = resolve(annotation.topic());
        if (topic.isEmpty()) {
            return Optional.empty();
        }
        String queue = resolve(annotation.value());
        require(!topic.equals(queue), "its queue is its topic: name a queue of this service's own as the value");
        List<String> conditions = Stream.of(annotation.filter())
                .map(this::resolve)
                .filter(condition -> !condition.isEmpty())
                .toList();
        return Optional.of(new ListenerSubscription(
                found.name(),
                Name.checked("topic name", topic),
                Subscription.of(queue).filter(conditions).dropWhenFull(annotation.dropWhenFull())));
    }

    private static void checkSharing(String queue, List<ListenerMethod> sharing) {
        List<String> names = sharing.stream().map(ListenerMethod::name).sorted().toList();
        if (sharing.size() > 1 && sharing.stream().anyMatch(listener -> listener.timer() != null)) {
            throw new SetupException(
                    names + " share queue " + queue + ", so they would take each other's runs.",
                    "Give each @QueueScheduled method a queue of its own.");
        }
        if (sharing.stream().map(ListenerMethod::method).distinct().count() > 1) {
            LOG.warn(
                    "{} all listen to queue {}, so each message goes to any one of them, whatever its type. Give each"
                            + " its own queue, or use one listener for a common supertype with @JsonTypeInfo",
                    names,
                    queue);
        }
    }

    /** Returns nothing if the job is disabled. */
    private Optional<ListenerMethod> job(Found found, Object bean, QueueScheduled annotation) {
        requireVoid(found, "");
        Parameter parameter = found.method().getParameterCount() == 0
                ? new Parameter(false, View.NOTHING, Instant.class)
                : parameter(found);
        require(!parameter.batch() && parameter.payloadType() == Instant.class, "its parameter is not an Instant");
        String cron = resolve(annotation.cron());
        String owner = found.name() + " of " + resolve("${spring.application.name:application}");
        if (cron.equals(Scheduled.CRON_DISABLED)) {
            addDisabled(found, annotation, owner);
            return Optional.empty();
        }
        var schedule = new Schedule(cron, attribute("zone", annotation.zone(), zone -> zone, "UTC"));
        RaftQueue<?> queue =
                provider.queue(resolve(annotation.value()), new CodecWithResults<>(JobTimer.TICKS, codecs));
        return Optional.of(new ListenerMethod(
                found.name(),
                bean,
                invocable(found.method(), bean),
                parameter,
                queue,
                jobOptions(queue.name(), annotation),
                1,
                Duration.ZERO,
                observations,
                new JobTimer(provider, queue.name(), schedule, clock(), owner)));
    }

    private void addDisabled(Found found, QueueScheduled annotation, String owner) {
        try {
            String timers = resolve(annotation.value()) + JobTimer.QUEUE_SUFFIX;
            disabledJobs.add(new DisabledJob(provider.queue(timers, PayloadCodec.string()), clock(), owner));
        } catch (IllegalArgumentException | BeansException e) {
            LOG.debug("{} is disabled, so it needs no valid queue", found, e);
        }
    }

    /** A test may advance the clock of a temporary node. */
    private InstantSource clock() {
        return InternalNode.behind(provider) instanceof ReplicatedNode node
                ? node.clock()::instant
                : InstantSource.system();
    }

    /** A run that reached {@code maxRun} would be repeated beside itself. A customizer that interrupts it there needs a limit. */
    private WorkerOptions jobOptions(String queue, QueueScheduled annotation) {
        WorkerOptions standard = WorkerOptions.of(1);
        WorkerOptions options = options(queue, standard.maxRun(UNLIMITED), annotation.maxRun(), annotation.backoff());
        return options.interruptAtMaxRun() && options.maxRun().equals(UNLIMITED)
                ? options.maxRun(standard.maxRun())
                : options;
    }

    private ListenerMethod listener(Found found, Object bean, QueueListener annotation) {
        Parameter parameter = parameter(found);
        require(
                parameter.batch()
                        || (annotation.batchSize().isEmpty()
                                && annotation.linger().isEmpty()),
                "batchSize and linger need a List parameter");
        if (parameter.batch()) {
            requireVoid(
                    found, ": to give each message of a batch a result, take a List<Delivery<T>> and call setResult");
        } else if (ReturnValues.isDeferred(found.method().getReturnType())) {
            throw new IllegalArgumentException(
                    ReturnValues.refusalOf(found.method().getReturnType()));
        }
        RaftQueue<?> plain = provider.queue(
                resolve(annotation.value()), new CodecWithResults<>(codecs.codecFor(parameter.payloadType()), codecs));
        boolean pipelined =
                annotation.pipelined() || (pipelinedByDefault && !WrittenAttributes.has(found.method(), "pipelined"));
        RaftQueue<?> queue = pipelined ? plain.pipelined() : plain;
        int concurrency = attribute(
                "concurrencyString", annotation.concurrencyString(), Integer::valueOf, annotation.concurrency());
        WorkerOptions options =
                options(queue.name(), WorkerOptions.of(concurrency), annotation.maxRun(), annotation.backoff());
        int batchSize = attribute("batchSize", annotation.batchSize(), Integer::valueOf, DEFAULT_BATCH_SIZE);
        require(
                batchSize >= 1 && batchSize <= MAX_BATCH_SIZE,
                "batchSize is " + batchSize + ": it must be 1 to " + MAX_BATCH_SIZE);
        Duration linger = attribute("linger", annotation.linger(), DurationStyle::detectAndParse, Duration.ZERO);
        require(
                !linger.isNegative() && linger.compareTo(options.maxRun()) < 0,
                "linger must not be negative, and must be shorter than maxRun");
        return new ListenerMethod(
                found.name(),
                bean,
                invocable(found.method(), bean),
                parameter,
                queue,
                options,
                batchSize,
                linger,
                observations,
                null);
    }

    private static void requireVoid(Found found, String remedy) {
        Class<?> type = found.method().getReturnType();
        require(type == void.class, "it returns " + type.getSimpleName() + ", which would be ignored" + remedy);
    }

    private static Parameter parameter(Found found) {
        Type[] types = found.method().getGenericParameterTypes();
        require(types.length == 1, "it has " + types.length + " parameters");
        return Parameter.of(types[0], found.type());
    }

    private static Method invocable(Method method, Object bean) {
        Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
        return invocable;
    }

    private static void checkSignature(Object bean, Class<?> type, Method method) {
        int modifiers = method.getModifiers();
        require(!Modifier.isStatic(modifiers), "it is static");
        require(
                Stream.of(method.getParameterTypes())
                        .noneMatch(parameter -> parameter.getName().equals("kotlin.coroutines.Continuation")),
                "it is a suspend function: remove suspend, and wrap its body in runBlocking");
        require(
                !AopUtils.isCglibProxy(bean) || !(Modifier.isPrivate(modifiers) || Modifier.isFinal(modifiers)),
                "it is private or final, so the bean's proxy cannot delegate it");
        require(
                !AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        && !AnnotatedElementUtils.hasAnnotation(type, Async.class),
                "it is @Async, so a message would be acknowledged before it is handled");
    }

    private WorkerOptions options(String queue, WorkerOptions defaults, String maxRun, String backoff) {
        WorkerOptions options = defaults.drain(drain);
        options = options.maxRun(attribute("maxRun", maxRun, DurationStyle::detectAndParse, options.maxRun()));
        Duration[] delays = attribute("backoff", backoff, ListenerScanner::durations, new Duration[0]);
        if (delays.length > 0) {
            options = options.backoff(Backoff.steps(delays));
        }
        for (WorkerOptionsCustomizer customizer : customizers.orderedStream().toList()) {
            options = customizer.customize(queue, options);
        }
        return options;
    }

    private static Duration[] durations(String list) {
        return Stream.of(list.split(",", -1))
                .map(String::strip)
                .map(DurationStyle::detectAndParse)
                .toArray(Duration[]::new);
    }

    private <V> V attribute(String name, String text, Function<String, V> parser, V fallback) {
        String value = resolve(text);
        try {
            return value.isEmpty() ? fallback : parser.apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + " cannot be \"" + value + "\"", e);
        }
    }

    private String resolve(String text) {
        return Objects.requireNonNullElse(new EmbeddedValueResolver(beans).resolveStringValue(text), "")
                .strip();
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
