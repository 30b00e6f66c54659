package io.raftqueue.spring;

import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootExceptionReporter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;

/**
 * Tells the {@link QueueConfigurer} that the start has failed, before Spring Boot closes the context. A listener would miss a
 * failure during the {@code ApplicationReadyEvent} or later, for which no {@code ApplicationFailedEvent} is published.
 */
final class FailedStartReporter implements SpringBootExceptionReporter, Ordered {
    private final @Nullable ConfigurableApplicationContext context;

    FailedStartReporter(@Nullable ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** Returns false, so that another reporter describes the failure. */
    @Override
    public boolean reportException(Throwable failure) {
        if (context != null && context.isActive()) {
            var beans = context.getBeanFactory();
            for (String name : beans.getSingletonNames()) { // a lookup by type could create beans, or fail
                if (beans.getSingleton(name) instanceof QueueConfigurer configurer) {
                    configurer.onStartFailed();
                }
            }
        }
        return false;
    }

    /** Spring Boot calls no further reporter after one has described the failure. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }
}
