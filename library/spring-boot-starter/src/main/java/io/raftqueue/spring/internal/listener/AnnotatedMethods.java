package io.raftqueue.spring.internal.listener;

import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueScheduled;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the {@link QueueListener} and {@link QueueScheduled} methods. It goes through the bean definitions instead of
 * post-processing instances, so it also finds lazy beans.
 */
public final class AnnotatedMethods {
    /**
     * An annotated method of a bean.
     *
     * @param type the bean's class, without any proxy
     */
    public record Found(String beanName, Class<?> type, Method method, Annotation annotation) {
        String name() {
            return type.getSimpleName() + "." + method.getName();
        }

        @Override
        public String toString() {
            return "@" + annotation.annotationType().getSimpleName() + " " + name() + " of bean '" + beanName + "'";
        }
    }

    private AnnotatedMethods() {}

    public static List<Found> in(ConfigurableListableBeanFactory beans) {
        List<Found> found = new ArrayList<>();
        for (String beanName : beans.getBeanNamesForType(Object.class)) {
            Class<?> type = ScopedProxyUtils.isScopedTarget(beanName) ? null : targetClass(beans, beanName);
            if (type != null) {
                annotatedMethods(type)
                        .forEach((method, annotations) -> annotations.forEach(
                                annotation -> found.add(new Found(beanName, type, method, annotation))));
            }
        }
        return found;
    }

    private static @Nullable Class<?> targetClass(ConfigurableListableBeanFactory beans, String beanName) {
        String scopedTarget = ScopedProxyUtils.getTargetBeanName(beanName);
        Object instance = beans.getSingleton(beanName);
        Class<?> type = beans.containsBean(scopedTarget)
                ? beans.getType(scopedTarget)
                : instance == null || instance instanceof FactoryBean
                        ? AutoProxyUtils.determineTargetClass(beans, beanName)
                        : AopProxyUtils.ultimateTargetClass(instance);
        return type == null ? null : ClassUtils.getUserClass(type);
    }

    private static Map<Method, List<Annotation>> annotatedMethods(Class<?> type) {
        try {
            return MethodIntrospector.selectMethods(
                    type, (MethodIntrospector.MetadataLookup<List<Annotation>>) AnnotatedMethods::annotations);
        } catch (IllegalStateException e) {
            if (e.getCause() instanceof LinkageError) {
                return Map.of(); // a library's class whose methods refer to an absent optional dependency
            }
            throw e;
        }
    }

    private static @Nullable List<Annotation> annotations(Method method) {
        List<Annotation> annotations = Stream.<Annotation>of(
                        AnnotatedElementUtils.findMergedAnnotation(method, QueueListener.class),
                        AnnotatedElementUtils.findMergedAnnotation(method, QueueScheduled.class))
                .filter(Objects::nonNull)
                .toList();
        return annotations.isEmpty() ? null : annotations;
    }
}
