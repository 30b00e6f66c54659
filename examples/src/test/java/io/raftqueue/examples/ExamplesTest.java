package io.raftqueue.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples. */
class ExamplesTest {
    /** A program whose output is captured. */
    private interface Program {
        void run() throws Exception;
    }

    @TempDir
    Path directory;

    private static String outputOf(Program program) throws Exception {
        PrintStream out = System.out;
        var printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try {
            program.run();
        } finally {
            System.setOut(out);
        }
        return printed.toString(StandardCharsets.UTF_8);
    }

    @Test
    void messagesSurviveARerun() throws Exception {
        String[] args = {directory.resolve("orders").toString()};

        assertThat(outputOf(() -> OneNode.main(args)))
                .contains("left by earlier runs: 0", "took Order[id=A-1, cents=990]", "left for the next run: 1");
        assertThat(outputOf(() -> OneNode.main(args)))
                .contains("left by earlier runs: 1", "took Order[id=A-2, cents=1290]", "left for the next run: 2");
    }

    @Test
    @Tag("gate")
    void threeEqualNodesShareOneQueue() throws Exception {
        assertThat(outputOf(() -> ThreeNodes.run(directory)))
                .contains(
                        "node03 took: hello from node01",
                        "node01 took: hello from node02",
                        "node02 took: hello from node03",
                        "left: 0");
    }

    @Test
    @Tag("gate")
    void nodesShareTheChannelsOfTheirApplications() throws Exception {
        assertThat(outputOf(() -> OwnStack.run(directory)))
                .contains("node03 took: hello over JGroups", "members of jgroups-raft: [node01, node02, node03]");
    }

    /** Redirects the output, because Surefire uses this JVM's standard streams to talk to Maven. */
    private Process workers() throws IOException {
        return startProcess(Workers.class, directory.toString());
    }

    private Process startProcess(Class<?> program, String argument) throws IOException {
        return processOf(program, argument)
                .redirectOutput(directory.resolve("printed").toFile())
                .start();
    }

    private static ProcessBuilder processOf(Class<?> program, String argument) {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        program.getName(),
                        argument)
                .redirectErrorStream(true);
    }

    /** Signals the process once the condition holds, and waits until it has exited. */
    private static void stopWhen(Process process, Callable<Boolean> condition, Consumer<Process> signal)
            throws Exception {
        try {
            await().atMost(Duration.ofSeconds(60)).until(condition);
        } finally {
            signal.accept(process);
        }
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    }

    private boolean hasPrinted(String... texts) throws IOException {
        return Stream.of(texts).allMatch(Files.readString(directory.resolve("printed"))::contains);
    }

    private List<String> sendOrders(int count, Duration lease) throws Exception {
        List<String> orders =
                IntStream.range(0, count).mapToObj(i -> "order-" + i).toList();
        try (RaftQueue<String> queue = queue()) {
            queue.configure(settings -> settings.lease(lease));
            for (int from = 0; from < count; from += 5_000) {
                queue.sendAll(orders.subList(from, Math.min(count, from + 5_000)));
            }
        }
        return orders;
    }

    @Test
    @Tag("gate")
    void gracefulShutdownFinishesRunningHandlers() throws Exception {
        // Enough for several seconds of work, in case the signal is late.
        List<String> orders = sendOrders(50_000, Duration.ofHours(1));
        stopWhen(workers(), () -> !shipped().isEmpty(), Process::destroy); // SIGTERM

        List<String> all = shipped();
        assertThat(all).as("stopped in the middle").hasSizeLessThan(orders.size());
        try (RaftQueue<String> queue = queue()) {
            queue.asBlockingQueue().drainTo(all);
        }
        assertThat(all.stream().sorted().toList())
                .isEqualTo(orders.stream().sorted().toList());
    }

    @Test
    @Tag("slow")
    void workersSayWhatTheyDo() throws Exception {
        stopWhen(
                workers(),
                () -> hasPrinted("waiting for orders", "shipped A-1", "shipped A-3"),
                Process::destroyForcibly);
    }

    @Test
    @Tag("slow")
    void killedWorkersLoseNoOrder() throws Exception {
        List<String> orders = sendOrders(5_000, Duration.ofSeconds(2));
        for (int i = 0; i < 2; i++) {
            int before = shipped().size();
            stopWhen(workers(), () -> shipped().size() > before + 100, Process::destroyForcibly); // kill -9
        }
        stopWhen(workers(), () -> shipped().size() == orders.size(), Process::destroy);
        assertThat(shipped()).containsExactlyInAnyOrderElementsOf(orders);
    }

    @Test
    @Tag("slow")
    void clientInstanceSendsAndShipsOrders() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            Process instance = startProcess(Instance.class, http.address());
            stopWhen(instance, () -> hasPrinted("took order 1", "shipped Order[id=A-1, cents=990]"), Process::destroy);
            assertThat(node.queue("shop", PayloadCodec.string()).size()).isZero();
        }
    }

    private RaftQueue<String> queue() {
        return RaftQueue.builder(PayloadCodec.string())
                .directory(directory.resolve("queue"))
                .standalone()
                .start();
    }

    private List<String> shipped() {
        String[] files = directory.resolve("shipped").toFile().list();
        return files == null ? List.of() : new ArrayList<>(List.of(files));
    }

    @Test
    void outboxDeduplicatesAfterFailedCommits() throws Exception {
        try (Connection shop = DriverManager.getConnection("jdbc:h2:mem:shop");
                RaftQueue<String> mails = queue()) {
            Outbox.createTables(shop);
            Outbox.takeOrder(shop, "Ada");
            Connection crashing = crashingAtCommit(shop);
            assertThatThrownBy(() -> Outbox.sendOutbox(crashing, mails)).isInstanceOf(SQLException.class);
            shop.rollback();
            assertThat(mails.size()).as("sent, and still in the outbox").isEqualTo(1);
            Outbox.sendOutbox(shop, mails);
            assertThat(mails.size()).isEqualTo(1);

            mails.configure(settings -> settings.retryDelay(Duration.ZERO));
            assertThatThrownBy(() -> Outbox.readMail(crashing, mails)).isInstanceOf(SQLException.class);
            shop.rollback();
            assertThat(Outbox.readMail(shop, mails)).isTrue();
            assertThat(Outbox.readMail(shop, mails)).isFalse();
            assertThat(Outbox.count(shop, "written")).isEqualTo(1);
        }
    }

    private Connection crashingAtCommit(Connection shop) {
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                    if (method.getName().equals("commit")) {
                        throw new SQLException("the process crashes here");
                    }
                    return method.invoke(shop, arguments);
                });
    }

    @Test
    void outboxReceiverRecognizesARepeatAfterTheKeyHasExpired() throws Exception {
        try (Connection shop = DriverManager.getConnection("jdbc:h2:mem:downtime");
                RaftQueue<String> mails = queue()) {
            mails.configure(settings -> settings.deduplicationWindow(Duration.ZERO)); // any downtime is longer
            Outbox.createTables(shop);
            Outbox.takeOrder(shop, "Ada");
            assertThatThrownBy(() -> Outbox.sendOutbox(crashingAtCommit(shop), mails))
                    .isInstanceOf(SQLException.class);
            shop.rollback();
            Outbox.sendOutbox(shop, mails);

            assertThat(Outbox.readMail(shop, mails)).isTrue();
            assertThat(Outbox.readMail(shop, mails)).as("it was sent twice").isTrue();
            assertThat(Outbox.count(shop, "written")).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void killedOutboxLosesNothing() throws Exception {
        Process first = processOf(Outbox.class, directory.toString()).start();
        try (BufferedReader lines = first.inputReader(StandardCharsets.UTF_8)) {
            boolean written = lines.lines().anyMatch(line -> line.endsWith("so far: 2"));
            first.destroyForcibly(); // kill -9
            assertThat(written).isTrue();
        }
        assertThat(first.waitFor(30, TimeUnit.SECONDS)).isTrue();

        // The lease of a mail that was in progress may still last.
        try (RaftQueue<String> mails = queue()) {
            mails.inspect(Set.of(MessageState.LEASED), 0, 3)
                    .forEach(mail -> mails.release(mail.message().id()));
        }
        assertThat(outputOf(() -> Outbox.main(new String[] {directory.toString()}))
                        .strip())
                .endsWith("so far: 6");
    }

    @Test
    void theJmxClientPrintsEveryAttribute() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            node.queue("orders", PayloadCodec.string()).send("one");

            // A queue's MBean is registered shortly after its first message.
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(
                                    outputOf(() -> JmxClient.print(ManagementFactory.getPlatformMBeanServer())))
                            .contains(
                                    "io.raftqueue:type=Node,node=" + node.id(),
                                    "Summary = ",
                                    "READY  LEASED",
                                    "name=orders",
                                    "Depth = 1"));
        }
    }
}
