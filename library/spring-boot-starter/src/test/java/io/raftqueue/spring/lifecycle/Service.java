package io.raftqueue.spring.lifecycle;

import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.RaftQueueAutoConfiguration;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/** The application under test. It has quick jobs, groups, a long job with checkpoints, and a filtered subscription. */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration({
    RaftQueueAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class,
    PropertyPlaceholderAutoConfiguration.class
})
@Import({Traffic.class, StatusReporter.class})
class Service {
    static final String JOURNAL = "journal.tsv";

    /** Once this file exists, the traffic ends and the long job finishes. */
    static final String FINISH = "finish";

    /** Where a start fails. */
    enum Failure {
        NONE,
        RUNNER,
        READY_LISTENER
    }

    private final String process;
    private final Path directory;
    private final Failure failure;
    private final boolean keepsArchive;
    private final Journal journal;

    Service(Environment properties) {
        process = properties.getRequiredProperty("process");
        directory = Path.of(properties.getRequiredProperty("run"));
        failure = properties.getProperty("failure", Failure.class, Failure.NONE);
        keepsArchive = properties.getRequiredProperty("archive", Boolean.class);
        journal = new Journal(directory.resolve(JOURNAL));
    }

    public static void main(String[] arguments) throws InterruptedException {
        // A test that is killed cannot stop its services.
        var unused = ProcessHandle.current()
                .parent()
                .orElseThrow()
                .onExit()
                .thenRun(() -> Runtime.getRuntime().halt(3));
        var context = SpringApplication.run(Service.class, arguments);
        context.getBean(RaftNode.class).awaitReady(Platform.TIMEOUT);
        var availability = context.getBean(ApplicationAvailability.class);
        await().atMost(Platform.TIMEOUT)
                .until(() -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
        context.getBean(Service.class).log(Kind.READY, "", "");
        context.getBean(Traffic.class).admit();
    }

    void log(Kind kind, String subject, Object value) {
        journal.write(process, kind, subject, value);
    }

    String process() {
        return process;
    }

    boolean keepsArchive() {
        return keepsArchive;
    }

    boolean isFinishing() {
        return Files.exists(directory.resolve(FINISH));
    }

    @Bean
    ApplicationRunner runner(RaftNode node) {
        return arguments -> failAt(Failure.RUNNER, node);
    }

    @Bean
    ApplicationListener<ApplicationReadyEvent> warmUp(RaftNode node) {
        return event -> failAt(Failure.READY_LISTENER, node);
    }

    /** Waits for the node first, so that the instance has had the opportunity to apply its settings. */
    private void failAt(Failure here, RaftNode node) {
        if (failure == here) {
            node.queue("billing", String.class).settings();
            throw new IllegalStateException("the start fails in a " + here);
        }
    }

    @QueueListener(value = "quick", concurrency = 4)
    void runQuickJob(Delivery<String> job) throws InterruptedException {
        run(job, () -> work(job.id() % 8 == 0 ? 900 : 10));
    }

    @QueueListener(value = "grouped", concurrency = 4)
    void runInOrder(Delivery<String> job) throws InterruptedException {
        run(job, () -> work(30));
    }

    @QueueListener(value = "billing", topic = "orders", filter = "${filter}", concurrency = 2)
    void bill(Delivery<String> event) throws InterruptedException {
        run(event, () -> {});
    }

    /** Runs until the end of the test, so that it lives through every event. */
    @QueueListener("exports")
    void export(Delivery<String> job) throws InterruptedException {
        run(job, () -> {
            int step = Objects.requireNonNullElse(job.checkpoint(Integer.class), 0);
            log(Kind.RESUMED, job.payload(), step);
            while (!isFinishing()) {
                work(200);
                job.progress(++step);
                log(Kind.PROGRESS, job.payload(), step);
            }
        });
    }

    private interface Job {
        void run() throws InterruptedException;
    }

    private void run(Delivery<String> delivery, Job job) throws InterruptedException {
        log(Kind.RUNNING, delivery.payload(), delivery.deliveryCount());
        try {
            job.run();
        } catch (InterruptedException | RuntimeException e) {
            log(Kind.ABORTED, delivery.payload(), e);
            throw e;
        }
        log(Kind.FINISHED, delivery.payload(), "");
    }

    private static void work(long millis) throws InterruptedException {
        Thread.sleep(millis); // the duration of the job
    }
}
