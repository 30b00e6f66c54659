package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.testing.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One message kills every worker process that handles it, and a supervisor restarts them. */
@Tag("campaign")
class PoisonMessageTest {
    private static final int MESSAGES = 10_000;
    private static final int KILLED = 137;

    private final List<Process> processes = new ArrayList<>();

    /** A worker process. Its arguments are the server's address and the batch size. */
    static final class WorkerProcess {
        private WorkerProcess() {}

        public static void main(String[] arguments) throws InterruptedException {
            RaftQueue<String> queue = Loopback.connect(arguments[0]).queue("jobs", PayloadCodec.string());
            int batchSize = Integer.parseInt(arguments[1]);
            Handler<String> handler = delivery -> {
                if (delivery.payload().equals("poison")) {
                    Runtime.getRuntime().halt(KILLED);
                }
            };
            Worker worker = batchSize == 1
                    ? queue.subscribe(8, handler)
                    : queue.subscribe(WorkerOptions.of(2), batchSize, Duration.ofMillis(50), batch -> {
                        for (Delivery<String> delivery : batch) {
                            handler.handle(delivery);
                        }
                    });
            worker.join();
        }
    }

    /** A process with the workers of two queues. Its argument is the server's address. */
    static final class TwoQueuesProcess {
        private TwoQueuesProcess() {}

        public static void main(String[] arguments) throws InterruptedException {
            var client = Loopback.connect(arguments[0]);
            client.queue("reports", PayloadCodec.string()).subscribe(16, delivery -> Thread.sleep(4_000));
            client.queue("jobs", PayloadCodec.string())
                    .subscribe(64, delivery -> {
                        Thread.sleep(300);
                        Runtime.getRuntime().halt(KILLED);
                    })
                    .join();
        }
    }

    @AfterEach
    void stopProcesses() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 100", "3, 1", "3, 100"})
    void itBecomesTheOnlyDeadLetter(int workers, int batchSize) throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                HttpAdapter http = Loopback.serve(cluster.node(1))) {
            RaftQueue<String> queue = cluster.node(1).queue("jobs", PayloadCodec.string());
            queue.configure(settings -> settings.lease(Duration.ofSeconds(5)).maxDeliveries(4));
            queue.sendAll(IntStream.range(0, MESSAGES)
                    .mapToObj(i -> i == 4_110 ? "poison" : "job-" + i)
                    .toList());
            List<String> command = command(WorkerProcess.class, http.address(), Integer.toString(batchSize));

            await().atMost(Duration.ofMinutes(4)).pollInSameThread().until(() -> {
                supervise(workers, command);
                QueueStats stats = queue.node().queueStats("jobs");
                return stats.acked() + stats.dead() == MESSAGES;
            });

            assertThat(queue.deadLetters().browse(MESSAGES))
                    .map(dead -> dead.message().payload())
                    .containsExactly("poison");
            assertThat(processes)
                    .filteredOn(process -> !process.isAlive())
                    .map(Process::exitValue)
                    .isNotEmpty()
                    .containsOnly(KILLED);
        }
    }

    @Test
    void itSparesALongJobOfAQueueThatAllowsFewerDeliveries() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                HttpAdapter http = Loopback.serve(cluster.node(1))) {
            RaftNode node = cluster.node(1);
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            RaftQueue<String> reports = node.queue("reports", PayloadCodec.string());
            jobs.configure(settings -> settings.lease(Duration.ofSeconds(2)).maxDeliveries(8));
            reports.configure(settings -> settings.lease(Duration.ofSeconds(2)).maxDeliveries(4));
            jobs.send("poison");
            reports.send("healthy");
            List<String> command = command(TwoQueuesProcess.class, http.address());

            await().atMost(Duration.ofMinutes(4)).pollInSameThread().until(() -> {
                supervise(1, command);
                return node.queues().stream().allMatch(stats -> stats.acked() + stats.dead() == 1);
            });

            assertThat(node.queueStats("jobs").dead()).isEqualTo(1);
            assertThat(node.queueStats("reports").acked()).isEqualTo(1);
            assertThat(node.queueStats("reports").redelivered()).isPositive();
        }
    }

    private static List<String> command(Class<?> main, String... arguments) {
        return ChildJvm.command(List.of(ChildJvm.QUICK_JIT, "-XX:+UseSerialGC"), main, arguments);
    }

    private void supervise(int workers, List<String> command) throws IOException {
        for (long alive = processes.stream().filter(Process::isAlive).count(); alive < workers; alive++) {
            processes.add(new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start());
        }
    }
}
