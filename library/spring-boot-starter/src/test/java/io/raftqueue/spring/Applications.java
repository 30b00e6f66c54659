package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.simulation.Resources;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/**
 * Starts applications as their main method would, and closes them after each test. The tests are compiled once and run
 * on Spring Boot 3 and 4, so they use only what both have.
 */
public final class Applications implements AfterEachCallback {
    public static final String TEMPORARY = "raftqueue.temporary=true";

    final Warnings warnings = new Warnings();
    private final Resources open = new Resources();

    /** Starts in a fraction of the time that {@link Everything} takes. */
    @ImportAutoConfiguration({
        RaftQueueAutoConfiguration.class,
        ApplicationAvailabilityAutoConfiguration.class,
        PropertyPlaceholderAutoConfiguration.class,
        SslAutoConfiguration.class
    })
    public static class StarterOnly {}

    @EnableAutoConfiguration
    static class Everything {}

    ConfigurableApplicationContext start(String... properties) {
        return start(List.of(StarterOnly.class), context -> {}, properties);
    }

    public ConfigurableApplicationContext start(Class<?> bean, String... properties) {
        return start(List.of(bean, StarterOnly.class), context -> {}, properties);
    }

    /** Starts an application on a node of the test, which does not close with it. */
    public ConfigurableApplicationContext startOn(QueueProvider node, Class<?> bean, String... properties) {
        return start(List.of(bean, StarterOnly.class), singletons(Map.of("node", node)), properties);
    }

    /** Starts an application that has these objects of the test as beans, by their names. They do not close with it. */
    public ConfigurableApplicationContext startWith(Map<String, ?> beans, String... properties) {
        return start(List.of(StarterOnly.class), singletons(beans), properties);
    }

    /** Starts an application with all of Spring Boot's auto-configuration. */
    ConfigurableApplicationContext startEverything(Class<?> bean, String... properties) {
        return start(List.of(bean, Everything.class), context -> {}, properties);
    }

    public static Consumer<GenericApplicationContext> singletons(Map<String, ?> beans) {
        return context -> beans.forEach(context.getBeanFactory()::registerSingleton);
    }

    public ConfigurableApplicationContext start(
            List<Class<?>> sources, Consumer<GenericApplicationContext> beans, String... properties) {
        var application = new SpringApplication(sources.toArray(Class<?>[]::new));
        application.setWebApplicationType(WebApplicationType.NONE);
        application.setBannerMode(Banner.Mode.OFF);
        application.setRegisterShutdownHook(false);
        application.addInitializers(context -> {
            warnings.collect();
            beans.accept((GenericApplicationContext) context);
        });
        return closeLater(application.run(
                List.of(properties).stream().map(property -> "--" + property).toArray(String[]::new)));
    }

    static <T> T withClassPath(Path entry, Callable<T> action) throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (var loader = new URLClassLoader(new URL[] {entry.toUri().toURL()}, before)) {
            Thread.currentThread().setContextClassLoader(loader);
            return action.call();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    public <T extends AutoCloseable> T closeLater(T resource) {
        return open.add(resource);
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        try (open) {
            warnings.afterEach(context);
        }
    }
}
