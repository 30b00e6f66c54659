package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.internal.support.SetupException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ReflectionUtils;

/** The base of the tests that start applications. What a test has started closes after it. */
public abstract class StarterFixture {
    @RegisterExtension
    protected final Applications applications = new Applications();

    /** What the starter has logged since the test's first application began to start. */
    protected final Warnings warnings = applications.warnings;

    protected RaftNode temporaryNode() {
        return applications.closeLater(RaftNode.temporary());
    }

    protected HttpAdapter serve(RaftNode node) {
        return applications.closeLater(Loopback.serve(node));
    }

    protected static List<Worker> workers(ApplicationContext application, String queue) {
        return application.getBean(QueueListeners.class).workers(queue);
    }

    /** Returns a queue of the application's node or client, which bypasses the template. */
    protected static RaftQueue<String> queueOf(ApplicationContext application, String name) {
        return application.getBean(QueueProvider.class).queue(name, PayloadCodec.string());
    }

    protected static ReadinessState readiness(ApplicationContext application) {
        return application.getBean(ApplicationAvailability.class).getReadinessState();
    }

    protected static QueueHealth.Report report(ApplicationContext application) {
        return application.getBean(QueueHealth.class).check();
    }

    /** Returns the status and the details. The indicator's interface differs between Spring Boot 3 and 4. */
    protected static String health(ApplicationContext application) {
        Object indicator = application.getBean("raftQueueHealthIndicator");
        Method health = ReflectionUtils.findMethod(indicator.getClass(), "health");
        ReflectionUtils.makeAccessible(health);
        return String.valueOf(ReflectionUtils.invokeMethod(health, indicator));
    }

    /** Asserts that an application with this bean does not start, and that the error has these texts. */
    protected void assertRefusedAtStartup(String name, Object bean, String... texts) {
        String servers = "raftqueue.servers=localhost:" + FreePorts.one();
        assertThatThrownBy(() -> applications.startWith(Map.of(name, bean), servers))
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll(texts);
    }
}
