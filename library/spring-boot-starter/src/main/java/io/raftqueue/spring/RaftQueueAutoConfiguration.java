package io.raftqueue.spring;

import io.micrometer.observation.ObservationRegistry;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.listener.ListenerContainer;
import io.raftqueue.spring.internal.listener.ListenerScanner;
import io.raftqueue.spring.internal.support.Observations;
import java.util.Objects;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Role;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Configures RaftQueue from the {@link RaftQueueProperties}, on Spring Boot 3.5 and 4. Each bean backs off if the
 * application defines its own. Without a mode or a provider of the application's, the starter stays inactive.
 *
 * @since 0.3.0
 */
@AutoConfiguration(
        beforeName = "org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration",
        afterName = {
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration", // Spring Boot 3
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
            "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration"
        })
@EnableConfigurationProperties(RaftQueueProperties.class)
@Import({
    ProviderConfiguration.class,
    CodecConfiguration.Jackson3.class,
    CodecConfiguration.Jackson2.class,
    IntegrationConfiguration.class
})
public class RaftQueueAutoConfiguration {
    RaftQueueAutoConfiguration() {}

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static AddedProperties raftQueueAddedProperties() {
        return new AddedProperties();
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ProviderSelection raftQueueProviderSelection() {
        return new ProviderSelection();
    }

    /** @param properties bound even so, which reports a misspelled mode */
    @Bean
    @ConditionalOnMissingBean(QueueProvider.class)
    InactiveStarter raftQueueInactive(ConfigurableApplicationContext context, RaftQueueProperties properties) {
        return new InactiveStarter(context.getBeanFactory());
    }

    /**
     * A node closes last, so the handover of its vote would otherwise add to the time that the listeners drain. A node that is
     * not this context's to destroy keeps its vote.
     */
    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @SuppressWarnings("ReferenceEquality") // events of child contexts arrive here too
    ApplicationListener<ApplicationEvent> raftQueueShutdownAnnouncer(ConfigurableApplicationContext context) {
        return event -> {
            if (!(event instanceof ContextClosedEvent) || event.getSource() != context) {
                return;
            }
            var beans = context.getBeanFactory();
            for (String name : beans.getBeanDefinitionNames()) {
                if (beans.getSingleton(name) instanceof RaftNode node
                        && !"".equals(beans.getBeanDefinition(name).getDestroyMethodName())) {
                    InternalNode.of(node).announceClosing();
                }
            }
        };
    }

    /** @param properties binding them has filled {@code settings} */
    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean
    QueueConfigurer raftQueueConfigurer(
            QueueProvider provider, RaftQueueProperties properties, AddedProperties settings) {
        return new QueueConfigurer(provider, settings.byQueue());
    }

    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean
    QueueTemplate queueTemplate(
            QueueProvider provider,
            PayloadCodecFactory codecs,
            QueueConfigurer configurer,
            ObjectProvider<Outbox> outbox,
            ObjectProvider<ObservationRegistry> observations,
            RaftQueueProperties properties) {
        return new DefaultQueueTemplate(
                provider,
                codecs,
                configurer,
                outbox.getIfAvailable(),
                observations(observations),
                properties.maxMessageSize().toBytes());
    }

    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean(QueueListeners.class)
    ListenerContainer queueListeners(
            ConfigurableApplicationContext context,
            QueueProvider provider,
            PayloadCodecFactory codecs,
            QueueConfigurer configurer,
            ObjectProvider<WorkerOptionsCustomizer> customizers,
            ObjectProvider<ObservationRegistry> observations,
            RaftQueueProperties properties,
            AddedProperties added) {
        var scanner = new ListenerScanner(
                context.getBeanFactory(),
                provider,
                codecs,
                customizers,
                observations(observations),
                properties.drain(),
                added.pipelinedListeners());
        return new ListenerContainer(
                context, scanner, configurer, properties.listener().enabled(), properties.timeout());
    }

    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean
    QueueHealth raftQueueHealth(QueueProvider provider, QueueConfigurer configurer) {
        return new QueueHealth(provider, configurer);
    }

    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean(ApplicationAvailability.class)
    NodeAvailability applicationAvailability() {
        return new NodeAvailability();
    }

    @Bean
    @ConditionalOnBean(QueueProvider.class)
    @ConditionalOnMissingBean(name = "raftQueueAvailability")
    AvailabilityMonitor raftQueueAvailability(
            ApplicationContext context,
            ApplicationAvailability availability,
            QueueHealth health,
            QueueProvider provider,
            RaftQueueProperties properties) {
        boolean readiness = Objects.requireNonNullElse(properties.readiness(), provider instanceof RaftNode);
        if (readiness
                && provider instanceof RaftNode node
                && InternalNode.behind(node) != null // a mock may have no status
                && availability instanceof NodeAvailability own) {
            own.follow(() -> node.status().ready() && !health.isSubscribing());
        }
        return new AvailabilityMonitor(context, availability, health, readiness);
    }

    private static Observations observations(ObjectProvider<ObservationRegistry> registries) {
        return new Observations(registries.getIfUnique(() -> ObservationRegistry.NOOP));
    }
}
