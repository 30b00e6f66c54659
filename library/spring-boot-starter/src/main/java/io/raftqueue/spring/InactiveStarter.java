package io.raftqueue.spring;

import io.raftqueue.spring.internal.listener.AnnotatedMethods;
import io.raftqueue.spring.internal.support.SetupException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Lets an application without a mode start, unless it has listeners or jobs, which would never run. */
final class InactiveStarter implements SmartInitializingSingleton {
    private static final Logger LOG = LoggerFactory.getLogger(InactiveStarter.class);

    private final ConfigurableListableBeanFactory beans;

    InactiveStarter(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        List<AnnotatedMethods.Found> found = AnnotatedMethods.in(beans);
        if (!found.isEmpty()) {
            throw new SetupException(
                    ProviderConfiguration.NOT_CONFIGURED + " " + found.get(0) + " needs it.",
                    ProviderConfiguration.CHOICES);
        }
        LOG.warn("RaftQueue is inactive: set raftqueue.servers, raftqueue.directory or raftqueue.temporary to use it");
    }
}
