package io.raftqueue.spring;

import io.raftqueue.Backoff;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.WorkerOptions;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds and validates the {@link QueueListener} methods. It goes through the bean definitions instead of
 * post-processing instances, so it also finds lazy beans, and always gets the outermost proxy.
 */
final class ListenerScanner {
    private static final int DEFAULT_BATCH_SIZE = 100;
    private static final int MAX_BATCH_SIZE = 1_000;

    private final ConfigurableListableBeanFactory beans;
    private final QueueProvider provider;
    private final PayloadCodecFactory codecs;
    private final ObjectProvider<WorkerOptionsCustomizer> customizers;
    private final Observations observations;
    private final Duration drain;

    ListenerScanner(
            ConfigurableListableBeanFactory beans,
            QueueProvider provider,
            PayloadCodecFactory codecs,
            ObjectProvider<WorkerOptionsCustomizer> customizers,
            Observations observations,
            Duration drain) {
        if (drain.isNegative()) {
            throw new SetupException("raftqueue.drain is negative.", "Set it to 0 or more.");
        }
        this.beans = beans;
        this.provider = provider;
        this.codecs = codecs;
        this.customizers = customizers;
        this.observations = observations;
        this.drain = drain;
    }

    List<ListenerMethod> scan() {
        List<ListenerMethod> listeners = new ArrayList<>();
        for (String beanName : beans.getBeanNamesForType(Object.class)) {
            Class<?> type = ScopedProxyUtils.isScopedTarget(beanName) ? null : targetClass(beanName);
            if (type == null || type.getName().startsWith("org.springframework.")) {
                continue;
            }
            annotatedMethods(type).forEach((method, annotation) -> {
                String name = type.getSimpleName() + "." + method.getName();
                Object bean = beans.getBean(beanName);
                try {
                    listeners.add(listener(name, bean, type, method, annotation));
                } catch (IllegalArgumentException | IllegalStateException e) {
                    throw new SetupException(
                            "@QueueListener " + name + " of bean '" + beanName + "' is invalid: " + e.getMessage(),
                            "A listener is a void instance method with one parameter: T, Message<T>, Delivery<T>, or a"
                                    + " List of one of them. Check its attributes too.",
                            e);
                }
            });
        }
        return listeners;
    }

    private @Nullable Class<?> targetClass(String beanName) {
        String scopedTarget = ScopedProxyUtils.getTargetBeanName(beanName);
        Object instance = beans.getSingleton(beanName);
        Class<?> type = beans.containsBean(scopedTarget)
                ? beans.getType(scopedTarget)
                : instance == null || instance instanceof FactoryBean
                        ? AutoProxyUtils.determineTargetClass(beans, beanName)
                        : AopProxyUtils.ultimateTargetClass(instance);
        return type == null ? null : ClassUtils.getUserClass(type);
    }

    private static Map<Method, QueueListener> annotatedMethods(Class<?> type) {
        try {
            return MethodIntrospector.selectMethods(type, (MethodIntrospector.MetadataLookup<QueueListener>)
                    method -> AnnotatedElementUtils.findMergedAnnotation(method, QueueListener.class));
        } catch (IllegalStateException e) {
            if (e.getCause() instanceof LinkageError) {
                return Map.of(); // a library's class whose methods refer to an absent optional dependency
            }
            throw e;
        }
    }

    private ListenerMethod listener(String name, Object bean, Class<?> type, Method method, QueueListener annotation) {
        checkSignature(bean, type, method);
        var parameter = ListenerMethod.Parameter.of(
                GenericTypeResolver.resolveType(method.getGenericParameterTypes()[0], type));
        require(
                parameter.batch()
                        || (annotation.batchSize().isEmpty()
                                && annotation.linger().isEmpty()),
                "batchSize and linger need a List parameter");
        RaftQueue<?> queue = provider.queue(resolve(annotation.value()), codecs.codecFor(parameter.payloadType()));
        WorkerOptions options = options(queue.name(), annotation);
        int batchSize = attribute("batchSize", annotation.batchSize(), Integer::valueOf, DEFAULT_BATCH_SIZE);
        require(
                batchSize >= 1 && batchSize <= MAX_BATCH_SIZE,
                "batchSize is " + batchSize + ": it must be 1 to " + MAX_BATCH_SIZE);
        Duration linger = attribute("linger", annotation.linger(), DurationStyle::detectAndParse, Duration.ZERO);
        require(
                !linger.isNegative() && linger.compareTo(options.maxRun()) < 0,
                "linger must not be negative, and must be shorter than maxRun");
        Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
        return new ListenerMethod(name, bean, invocable, parameter, queue, options, batchSize, linger, observations);
    }

    private static void checkSignature(Object bean, Class<?> type, Method method) {
        int modifiers = method.getModifiers();
        require(method.getParameterCount() == 1, "it has " + method.getParameterCount() + " parameters");
        require(
                method.getReturnType() == void.class,
                "it returns " + method.getReturnType().getSimpleName() + ", which would be ignored");
        require(!Modifier.isStatic(modifiers), "it is static");
        require(
                !AopUtils.isCglibProxy(bean) || !(Modifier.isPrivate(modifiers) || Modifier.isFinal(modifiers)),
                "it is private or final, so the bean's proxy cannot delegate it");
        require(
                !AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        && !AnnotatedElementUtils.hasAnnotation(type, Async.class),
                "it is @Async, so a message would be acknowledged before it is handled");
    }

    private WorkerOptions options(String queue, QueueListener annotation) {
        WorkerOptions options = WorkerOptions.of(attribute(
                        "concurrencyString",
                        annotation.concurrencyString(),
                        Integer::valueOf,
                        annotation.concurrency()))
                .drain(drain);
        options = options.maxRun(
                attribute("maxRun", annotation.maxRun(), DurationStyle::detectAndParse, options.maxRun()));
        Duration[] delays = attribute("backoff", annotation.backoff(), ListenerScanner::durations, new Duration[0]);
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
