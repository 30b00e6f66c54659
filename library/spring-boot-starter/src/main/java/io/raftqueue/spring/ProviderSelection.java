package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/** Applies the mode where conditions cannot: after an ahead-of-time build, and to the application's own provider. */
final class ProviderSelection implements BeanFactoryPostProcessor {
    private static final Logger LOG = LoggerFactory.getLogger(ProviderSelection.class);
    private static final String TEMPORARY_NODE = "raftQueueTemporaryNode";

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        if (ProviderConfiguration.isAheadOfTimeBuild() || !(beans instanceof BeanDefinitionRegistry registry)) {
            return;
        }
        var environment = beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class);
        if (beans.getBeanNamesForType(ProviderConfiguration.class, true, false).length == 0) {
            if (ProviderConfiguration.isTemporary(environment)) {
                overrideOwnProviders(beans, registry);
            }
        } else if (registry.containsBeanDefinition(ProviderConfiguration.CLIENT)
                && registry.containsBeanDefinition(ProviderConfiguration.NODE)) {
            registry.removeBeanDefinition(
                    ProviderConfiguration.isClient(environment)
                            ? ProviderConfiguration.NODE
                            : ProviderConfiguration.CLIENT);
        }
    }

    /**
     * The application's beans remain for those who ask for them in particular, but are not opened otherwise. An instance
     * that already exists, such as a mock, was put there by the test itself.
     */
    private static void overrideOwnProviders(ConfigurableListableBeanFactory beans, BeanDefinitionRegistry registry) {
        List<String> own = Stream.of(beans.getBeanNamesForType(QueueProvider.class, true, false))
                .filter(name -> registry.containsBeanDefinition(name) && !beans.containsSingleton(name))
                .toList();
        if (isChosenByTheTest(own.stream().map(registry::getBeanDefinition).toList())) {
            return;
        }
        for (String name : own) {
            BeanDefinition definition = registry.getBeanDefinition(name);
            definition.setPrimary(false);
            definition.setLazyInit(true);
        }
        var node = new RootBeanDefinition(RaftNode.class, () -> temporaryNode(beans));
        node.setPrimary(true);
        node.setDestroyMethodName("close");
        registry.registerBeanDefinition(TEMPORARY_NODE, node);
        beans.clearMetadataCache();
        LOG.warn(
                "raftqueue.temporary is set, so a node that keeps nothing takes the place of {}. Code that injects such a"
                        + " bean by its name or as a RaftQueueClient still reaches its queues",
                own);
    }

    /** Whether no provider of the application itself would be injected, such as beside a test's client of a container. */
    private static boolean isChosenByTheTest(List<BeanDefinition> providers) {
        return providers.stream().allMatch(ProviderSelection::isOfATest)
                || providers.stream().anyMatch(provider -> provider.isPrimary() && isOfATest(provider));
    }

    private static boolean isOfATest(BeanDefinition definition) {
        return definition instanceof AnnotatedBeanDefinition annotated
                && annotated.getMetadata().isAnnotated("org.springframework.boot.test.context.TestComponent");
    }

    private static RaftNode temporaryNode(ConfigurableListableBeanFactory beans) {
        try {
            return ProviderConfiguration.temporaryNode(beans.getBean(RaftQueueProperties.class));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new BeanCreationException(TEMPORARY_NODE, "the startup was interrupted", e);
        }
    }
}
