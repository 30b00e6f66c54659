package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** What touches the application's database, health, metrics and tracer, unless the starter is inactive. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnBean(QueueProvider.class)
@Import({
    OutboxConfiguration.class,
    ActuatorConfiguration.Boot3Health.class,
    ActuatorConfiguration.Boot4Health.class,
    ActuatorConfiguration.Metrics.class,
    MicrometerTracing.class
})
class IntegrationConfiguration {}
