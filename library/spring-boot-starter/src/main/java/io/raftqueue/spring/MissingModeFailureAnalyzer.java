package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Names the modes when a bean needs one of the starter's while it is inactive. It precedes Spring's general advice. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class MissingModeFailureAnalyzer extends AbstractFailureAnalyzer<NoSuchBeanDefinitionException> {
    private static final Set<Class<?>> NEED_A_MODE = Set.of(
            QueueTemplate.class,
            QueueListeners.class,
            Outbox.class,
            QueueProvider.class,
            RaftNode.class,
            RaftQueueClient.class);

    private final BeanFactory beans;

    MissingModeFailureAnalyzer(BeanFactory beans) {
        this.beans = beans;
    }

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, NoSuchBeanDefinitionException cause) {
        Class<?> type = cause.getBeanType();
        return type != null && NEED_A_MODE.contains(type) && beans.containsBean("raftQueueInactive")
                ? new FailureAnalysis(
                        ProviderConfiguration.NOT_CONFIGURED + " A bean needs its " + type.getSimpleName() + ".",
                        ProviderConfiguration.CHOICES,
                        cause)
                : null;
    }
}
