package io.raftqueue.spring;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftqueue.QueueProvider;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator, once for each package that Spring Boot has had its API in, and the meters. */
final class ActuatorConfiguration {
    private ActuatorConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(
            name = {
                "org.springframework.boot.actuate.health.HealthIndicator",
                "org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator"
            })
    @org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator("raftqueue")
    static class Boot3Health {
        @Bean
        @ConditionalOnMissingBean(name = "raftQueueHealthIndicator")
        HealthIndicator raftQueueHealthIndicator(QueueHealth health, ObjectProvider<Outbox> outbox) {
            return () -> {
                QueueHealth.Report report = health.check(outbox.getIfUnique());
                return Health.status(report.status().name())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
    @org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator("raftqueue")
    static class Boot4Health {
        @Bean
        @ConditionalOnMissingBean(name = "raftQueueHealthIndicator")
        org.springframework.boot.health.contributor.HealthIndicator raftQueueHealthIndicator(
                QueueHealth health, ObjectProvider<Outbox> outbox) {
            return () -> {
                QueueHealth.Report report = health.check(outbox.getIfUnique());
                return org.springframework.boot.health.contributor.Health.status(
                                report.status().name())
                        .withDetails(report.details())
                        .build();
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterBinder.class)
    static class Metrics {
        @Bean
        @ConditionalOnMissingBean(name = "raftQueueMetrics")
        QueueMetrics raftQueueMetrics(ObjectProvider<QueueProvider> provider, ObjectProvider<Outbox> outbox) {
            return new QueueMetrics(provider, outbox);
        }
    }
}
