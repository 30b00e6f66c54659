package io.raftqueue.spring;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Binds {@code raftqueue.election-timeout}, because {@link RaftQueueProperties} is released and gains no components. It
 * takes part in the binding of that record, so that Spring's check for unknown properties accepts the name.
 */
final class ElectionTimeoutBinder implements ConfigurationPropertiesBindHandlerAdvisor {
    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("raftqueue");

    private volatile @Nullable Duration timeout;

    /** Returns the value, once the properties have been bound. */
    Optional<Duration> timeout() {
        return Optional.ofNullable(timeout);
    }

    @Override
    public BindHandler apply(BindHandler parent) {
        return new AbstractBindHandler(parent) {
            @Override
            public void onFinish(
                    ConfigurationPropertyName name, Bindable<?> target, BindContext context, @Nullable Object result)
                    throws Exception {
                if (PREFIX.equals(name)) {
                    context.getBinder()
                            .bind(name.append("election-timeout"), Bindable.of(Duration.class), parent)
                            .ifBound(value -> timeout = value);
                }
                super.onFinish(name, target, context, result);
            }
        };
    }
}
