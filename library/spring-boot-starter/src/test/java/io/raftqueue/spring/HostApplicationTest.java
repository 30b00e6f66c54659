package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static io.raftqueue.spring.Applications.withClassPath;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.Applications.Everything;
import io.raftqueue.spring.Applications.StarterOnly;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.io.support.SpringFactoriesLoader.ArgumentResolver;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.samples.clinic.Visits;

/** The starter in applications that were not written around it. */
@Tag("gate")
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // Spring finds these by reflection
class HostApplicationTest extends StarterFixture {
    @TempDir
    static Path directory;

    static class Orders {
        final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        @QueueListener("orders")
        void ship(String order) {
            received.add(order);
        }
    }

    @Test
    void withoutAModeTheStarterChangesNothing() {
        var application = applications.start(List.of(Everything.class), beans -> {});
        assertThat(application.getBeanNamesForType(QueueTemplate.class)).isEmpty();
        assertThat(application.containsBean("raftQueueHealthIndicator")).isFalse();
        assertThat(application.getBean(JdbcTemplate.class).queryForList("SHOW TABLES"))
                .isEmpty();
    }

    @Test
    void aMisspelledModeIsRefused() {
        assertThatThrownBy(() -> applications.start("raftqueue.server=localhost"))
                .hasStackTraceContaining("raftqueue.server");
    }

    record Sender(QueueTemplate queues) {}

    @Test
    void aSenderWithoutAModeLearnsTheChoices() {
        Throwable failure = catchThrowable(() -> applications.start(Sender.class));
        List<FailureAnalyzer> analyzers = SpringFactoriesLoader.forDefaultResourceLocation()
                .load(
                        FailureAnalyzer.class,
                        ArgumentResolver.of(
                                BeanFactory.class, applications.start().getBeanFactory()),
                        (type, name, cause) -> {}); // those of absent libraries
        assertThat(analyzers.stream()
                        .map(analyzer -> analyzer.analyze(failure))
                        .filter(found -> found != null)
                        .findFirst())
                .hasValueSatisfying(analysis -> assertThat(analysis.getAction()).contains("raftqueue.servers="));
    }

    /** Returns the properties as the starter resolves them while this entry is on the class path. */
    private RaftQueueProperties resolvedWith(Path classPathEntry, String property) throws Exception {
        return withClassPath(classPathEntry, () -> applications.start(TEMPORARY, property))
                .getBean(RaftQueueProperties.class);
    }

    private Path directoryWith(Path classPathEntry, Path configured) throws Exception {
        return resolvedWith(classPathEntry, "raftqueue.directory=" + configured).directory();
    }

    @Test
    void theDirectoryIsNotAResourceOfTheSameName() throws Exception {
        Path classes = directory.resolve("classes");
        Path absolute = directory.resolve("volume");
        Files.createDirectories(classes.resolve("data"));
        Files.createDirectories(classes.resolve(absolute.getRoot().relativize(absolute)));
        Path jar = directory.resolve("application.jar");
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry("data/"));
        }
        assertThat(directoryWith(classes, Path.of("data"))).isEqualTo(Path.of("data"));
        assertThat(directoryWith(classes, absolute)).isEqualTo(absolute);
        assertThat(directoryWith(jar, Path.of("data"))).isEqualTo(Path.of("data"));
        assertThat(warnings.lines).isEmpty();
    }

    @Test
    void dataThatLiesAmongTheResourcesIsStillUsedAndReported() throws Exception {
        Path classes = directory.resolve("old-classes");
        try (RaftNode old = RaftNode.builder()
                .directory(classes.resolve("data"))
                .standalone()
                .start()) {
            old.queue("orders", PayloadCodec.string()).send("kept");
        }
        var application = withClassPath(classes, () -> applications.start(Orders.class, "raftqueue.directory=data"));
        assertThat(application.getBean(Orders.class).received.take()).isEqualTo("kept");
        assertThat(warnings.lines)
                .anySatisfy(line -> assertThat(line).contains("old-classes", "move the node's files"));
    }

    private Path tokenFileWith(Path classPathEntry, Path configured) throws Exception {
        return resolvedWith(classPathEntry, "raftqueue.token-file=" + configured)
                .tokenFile();
    }

    @Test
    void theTokenFileIsAResourceOnlyIfThereIsNoSuchFile() throws Exception {
        Path classes = directory.resolve("token-classes");
        Path file = Files.writeString(directory.resolve("token"), "production");
        Path name = file.getRoot().relativize(file);
        Files.createDirectories(classes.resolve(name).getParent());
        Path resource = Files.writeString(classes.resolve(name), "development");
        Path jar = directory.resolve("token.jar");
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new JarEntry(name.toString().replace('\\', '/')));
        }
        assertThat(tokenFileWith(classes, file)).isEqualTo(file);
        assertThat(tokenFileWith(jar, file)).isEqualTo(file);
        assertThat(warnings.lines).isEmpty();

        assertThat(tokenFileWith(classes, name)).isEqualTo(resource);
        assertThat(warnings.lines).singleElement().asString().contains("raftqueue.token-file", "token-classes");
    }

    /** Delivers the ready event last, as an executor may. */
    static class LateReadyEvent extends SimpleApplicationEventMulticaster {
        final List<Runnable> held = new ArrayList<>();
        private final boolean toEveryListener;

        LateReadyEvent(boolean toEveryListener) {
            this.toEveryListener = toEveryListener;
        }

        @Override
        public void multicastEvent(ApplicationEvent event, ResolvableType type) {
            if (event instanceof ApplicationReadyEvent) {
                for (ApplicationListener<?> listener :
                        getApplicationListeners(event, ResolvableType.forInstance(event))) {
                    if (toEveryListener || listener.supportsAsyncExecution()) {
                        held.add(() -> invokeListener(listener, event));
                    } else {
                        invokeListener(listener, event);
                    }
                }
            } else {
                super.multicastEvent(event, type);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listenersStartWhateverTheOrderOfEvents(boolean toEveryListener) {
        var multicaster = new LateReadyEvent(toEveryListener);
        var application = applications.start(
                List.of(Orders.class, StarterOnly.class),
                beans -> beans.registerBean("applicationEventMulticaster", LateReadyEvent.class, () -> multicaster),
                TEMPORARY);
        multicaster.held.forEach(Runnable::run);
        assertThat(workers(application, "orders")).hasSize(1);
    }

    @Test
    void aListenerMayBeInAnyPackage() {
        assertThat(workers(applications.start(Visits.class, TEMPORARY), "visits"))
                .hasSize(1);
    }

    static class TwoTypes {
        @QueueListener("events")
        void ship(Integer placed) {}

        @QueueListener("events")
        void refund(String cancelled) {}
    }

    @Test
    void listenersThatShareAQueueAreReported() {
        assertThat(workers(applications.start(TwoTypes.class, TEMPORARY), "events"))
                .hasSize(2);
        assertThat(warnings.lines)
                .anySatisfy(line -> assertThat(line).contains("TwoTypes.refund, TwoTypes.ship", "its own queue"));
    }

    static class OwnNode extends Orders {
        @Bean
        @Primary
        static RaftNode realNode(@Value("${real}") String real) {
            return RaftNode.builder().directory(Path.of(real)).standalone().start();
        }
    }

    @Test
    void temporaryKeepsATestAwayFromTheApplicationsOwnNode() throws Exception {
        String real = directory.resolve("real").toString();
        try (RaftNode node = OwnNode.realNode(real)) {
            node.queue("orders", PayloadCodec.string()).send("real");
        }
        var test = applications.start(OwnNode.class, TEMPORARY, "real=" + real);
        test.getBean(QueueTemplate.class).send("orders", "test");
        assertThat(test.getBean(OwnNode.class).received.take()).isEqualTo("test");
        assertThat(warnings.lines).anySatisfy(line -> assertThat(line).contains("raftqueue.temporary", "realNode"));

        var production = applications.start(OwnNode.class, "real=" + real);
        assertThat(production.getBean(OwnNode.class).received.take()).isEqualTo("real");
    }

    @TestConfiguration
    static class NodeOfTheTest {
        @Bean
        RaftNode preparedNode() {
            return RaftNode.temporary();
        }
    }

    @Test
    void temporaryLeavesTheNodeThatATestDefines() {
        var test = applications.start(NodeOfTheTest.class, TEMPORARY);
        assertThat(test.getBean(QueueProvider.class)).isSameAs(test.getBean("preparedNode"));
    }

    static class OwnClient extends Orders {
        @Bean
        static RaftQueueClient realClient() {
            return RaftQueueClient.builder().to("localhost:" + FreePorts.one()).open();
        }
    }

    @Test
    void temporaryKeepsATestAwayFromTheApplicationsOwnClient() {
        var test = applications.start(OwnClient.class, TEMPORARY);
        assertThat(test.getBean(QueueProvider.class)).isInstanceOf(RaftNode.class);
        test.getBean(QueueTemplate.class).send("orders", "test");
        await().until(() -> test.getBean(OwnClient.class).received.contains("test"));
    }
}
