package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.released.Releases;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.testing.TestCluster;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares this build with a release, {@code -Dbenchmark.release=COMMIT}, in alternating order: send and worker rates, startup and
 * restart time, idle memory and failover time. Both run with their defaults. Messages have 100 bytes, and fsync is on.
 * With {@code -Dbenchmark.backlog=MB}, the embedded clusters hold a backlog, which keeps their background verification busy.
 */
@Tag("benchmark")
class BesideReleaseIT {
    private static final String RELEASE = System.getProperty("benchmark.release", Releases.newest());
    private static final int[] WINDOWS = {1, 256};

    @RegisterExtension
    final Processes processes = new Processes();

    private Path current;
    private Path released;
    private boolean releaseFirst;

    /** The copy gets no class data archive, which the release's jar lacks too. */
    @BeforeEach
    void copyJar() throws IOException {
        current = Files.copy(
                Path.of(System.getProperty("queue.jar")), processes.directory().resolve("queue.jar"));
        released = ReleasedJars.of(RELEASE);
    }

    private <T> List<T> inTurn(Callable<T> ofCurrent, Callable<T> ofRelease) throws Exception {
        if (releaseFirst) {
            T first = ofRelease.call();
            return List.of(ofCurrent.call(), first);
        }
        return List.of(ofCurrent.call(), ofRelease.call());
    }

    /** Returns a round that takes one sample of each build, and begins with the other build each time. */
    private InterleavedComparison.Round alternating(
            String label, Callable<Double> ofCurrent, Callable<Double> ofRelease) {
        return comparison -> {
            releaseFirst = !releaseFirst;
            List<Double> samples = inTurn(ofCurrent, ofRelease);
            comparison.addSample(label, samples.get(0), samples.get(1));
        };
    }

    private void compareRates(String where, IntToDoubleFunction ofCurrent, IntToDoubleFunction ofRelease)
            throws Exception {
        InterleavedComparison.Round round = comparison -> {
            releaseFirst = !releaseFirst;
            for (int window : WINDOWS) {
                List<Double> rates =
                        inTurn(() -> ofCurrent.applyAsDouble(window), () -> ofRelease.applyAsDouble(window));
                comparison.addSample(where + ", " + window + " in flight, sends/s", rates.get(0), rates.get(1));
            }
        };
        InterleavedComparison.warmUp(round);
        InterleavedComparison.compareWith(RELEASE, round);
    }

    /** Sends to a queue with a given number in flight, and returns the rate. */
    private record Sender(RaftQueue<byte[]> queue) implements IntToDoubleFunction {
        @Override
        public double applyAsDouble(int window) {
            var payload = new byte[100];
            int count = window == 1 ? 500 : 40_000;
            try {
                double perSecond =
                        Load.run(window, count, () -> queue.sendAsync(payload)).perSecond();
                if (queue.purge() != count) {
                    throw new AssertionError("the queue did not hold " + count + " messages");
                }
                return perSecond;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** Three nodes in the class loader of one jar. */
    public static final class EmbeddedCluster implements IntToDoubleFunction, Callable<Double>, AutoCloseable {
        private final TestCluster cluster = TestCluster.start(3);
        private final Sender sender;

        public EmbeddedCluster() throws InterruptedException {
            sender = new Sender(cluster.node(cluster.leader()).queue("default", PayloadCodec.bytes()));
            RaftQueue<byte[]> waiting = cluster.node(cluster.leader()).queue("waiting", PayloadCodec.bytes());
            for (int megabytes = Integer.getInteger("benchmark.backlog", 0); megabytes > 0; megabytes--) {
                waiting.sendAll(Collections.nCopies(100, new byte[10_000]));
            }
        }

        @Override
        public double applyAsDouble(int window) {
            return sender.applyAsDouble(window);
        }

        /** Returns the rate at which eight handlers drain a backlog. */
        @Override
        public Double call() throws InterruptedException {
            int count = 40_000;
            for (int sent = 0; sent < count; sent += 1_000) {
                sender.queue().sendAll(Collections.nCopies(1_000, new byte[100]));
            }
            var handled = new CountDownLatch(count);
            long start = System.nanoTime();
            try (Worker unused = sender.queue().subscribe(8, delivery -> handled.countDown())) {
                handled.await();
            }
            return count * 1e9 / (System.nanoTime() - start);
        }

        @Override
        public void close() {
            cluster.close();
        }
    }

    private static URLClassLoader loaderOf(Path jar) throws IOException {
        URL[] classPath = {jar.toUri().toURL(), locationOf(BesideReleaseIT.class), locationOf(Load.class)};
        return new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader());
    }

    private static URL locationOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static AutoCloseable startEmbedded(ClassLoader loader) throws ReflectiveOperationException {
        return (AutoCloseable) loader.loadClass(EmbeddedCluster.class.getName())
                .getConstructor()
                .newInstance();
    }

    @Test
    void embeddedSends() throws Exception {
        try (var currentLoader = loaderOf(current);
                var releasedLoader = loaderOf(released);
                var ofCurrent = startEmbedded(currentLoader);
                var ofRelease = startEmbedded(releasedLoader)) {
            compareRates("embedded", (IntToDoubleFunction) ofCurrent, (IntToDoubleFunction) ofRelease);
        }
    }

    @Test
    void embeddedWorkers() throws Exception {
        try (var currentLoader = loaderOf(current);
                var releasedLoader = loaderOf(released);
                var ofCurrent = startEmbedded(currentLoader);
                var ofRelease = startEmbedded(releasedLoader)) {
            InterleavedComparison.Round round = alternating(
                    "embedded, 8 handlers, messages/s", () -> (Double) ((Callable<?>) ofCurrent).call(), () ->
                            (Double) ((Callable<?>) ofRelease).call());
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith(RELEASE, round);
        }
    }

    private static Launch asShipped(Path jar) {
        List<String> jit = List.of(
                "-XX:TieredStopAtLevel=4", "@" + Path.of("dist/jit.options").toAbsolutePath());
        return Launch.plain().running(jar).withJvmFlags(jit);
    }

    private ProcessCluster startServers(Processes own, Path jar) {
        return new ProcessCluster(own, 3, asShipped(jar)).startAll();
    }

    private interface OnBoth {
        void run(ProcessCluster ofCurrent, ProcessCluster ofRelease) throws Exception;
    }

    private void onBothClusters(OnBoth measurement) throws Exception {
        Processes others = Processes.in(processes.directory().resolve("release"));
        try {
            measurement.run(startServers(processes, current), startServers(others, released));
        } finally {
            others.cleanUp();
        }
    }

    private static RaftQueue<byte[]> connect(ProcessCluster cluster) {
        return RaftQueue.connect(PayloadCodec.bytes())
                .to(cluster.httpAddress(cluster.leader()))
                .open();
    }

    @Test
    void sendsOfAClient() throws Exception {
        onBothClusters((ofCurrent, ofRelease) -> {
            try (RaftQueue<byte[]> toCurrent = connect(ofCurrent);
                    RaftQueue<byte[]> toRelease = connect(ofRelease)) {
                compareRates("client", new Sender(toCurrent), new Sender(toRelease));
            }
        });
    }

    private static double failoverMillis(ProcessCluster cluster) throws Exception {
        int leader = cluster.leader();
        int other = (leader + 1) % 3;
        cluster.store(other, "before");
        cluster.node(leader).kill();
        long start = System.nanoTime();
        cluster.store(other, "after");
        double millis = (System.nanoTime() - start) / 1e6;
        cluster.rejoin(leader);
        return millis;
    }

    @Test
    void failover() throws Exception {
        onBothClusters((ofCurrent, ofRelease) -> InterleavedComparison.compareWith(
                RELEASE,
                alternating(
                        "kill -9 of the leader to a send, ms",
                        () -> failoverMillis(ofCurrent),
                        () -> failoverMillis(ofRelease))));
    }

    /** Embeds a node, sends and takes a message, and then idles. */
    public static final class EmbeddedNode {
        private EmbeddedNode() {}

        public static void main(String[] arguments) throws InterruptedException {
            try (RaftQueue<String> queue = RaftQueue.builder(PayloadCodec.string())
                    .directory(Path.of(arguments[0]))
                    .standalone()
                    .start()) {
                queue.send("started");
                System.out.println(queue.take());
                queue.take();
            }
        }
    }

    private record Start(double millis, double residentKilobytes) {}

    private Start start(String commandLine, Launch launch, String lastLine) throws Exception {
        Path directory = Files.createTempDirectory(processes.directory(), "node");
        long start = System.nanoTime();
        try (NodeProcess node = NodeProcess.start(directory, commandLine, launch)) {
            node.awaitLine(lastLine);
            double millis = (System.nanoTime() - start) / 1e6;
            return new Start(millis, (double) node.procStatus("VmRSS"));
        }
    }

    private Start startServer(Path jar) throws Exception {
        String flags = "-leader " + NodeSpec.onFreePorts("node01").flags();
        return start(flags, Launch.plain().running(jar), "node01 is leader .*");
    }

    private Start startProgram(Path jar) throws Exception {
        return start("data", Launch.plain().running(EmbeddedNode.class, jar), "started");
    }

    private static void addStart(InterleavedComparison comparison, String what, List<Start> starts) {
        comparison.addSample(
                what + " startup, ms", starts.get(0).millis(), starts.get(1).millis());
        comparison.addSample(
                what + " resident memory, kB",
                starts.get(0).residentKilobytes(),
                starts.get(1).residentKilobytes());
    }

    @Test
    void startupAndIdleMemory() throws Exception {
        InterleavedComparison.compareWith(RELEASE, comparison -> {
            releaseFirst = !releaseFirst;
            addStart(comparison, "server", inTurn(() -> startServer(current), () -> startServer(released)));
            addStart(comparison, "embedded", inTurn(() -> startProgram(current), () -> startProgram(released)));
        });
    }

    /** A single server with a million messages of 400 bytes, which it has stored itself. */
    private final class FilledServer implements AutoCloseable {
        private final Path directory = Files.createTempDirectory(processes.directory(), "node");
        private final NodeSpec spec = NodeSpec.onFreePorts("node01");
        private final Launch launch;
        private NodeProcess node;

        FilledServer(Path jar) throws IOException {
            launch = asShipped(jar);
        }

        void fill(int queues, SendOptions options) {
            start();
            List<byte[]> batch = Collections.nCopies(100, new byte[400]);
            try (RaftQueueClient client = connect()) {
                for (int n = 0; n < 10_000; n += 50) {
                    IntStream.range(n, n + 50)
                            .mapToObj(i -> client.queue("q" + i % queues, PayloadCodec.bytes())
                                    .sendAllAsync(batch, any -> options))
                            .toList()
                            .forEach(CompletableFuture::join);
                }
            }
        }

        private void start() {
            node = NodeProcess.start(directory, "-leader " + spec.flags(), launch)
                    .awaitLeadership();
        }

        private RaftQueueClient connect() {
            return RaftQueueClient.builder().to("http://" + spec.httpAddress()).open();
        }

        double restartMillis() throws InterruptedException {
            node.kill();
            long start = System.nanoTime();
            start();
            try (RaftQueueClient client = connect()) {
                RaftQueue<byte[]> queue = client.queue("q0", PayloadCodec.bytes());
                queue.send(new byte[400]);
                assertThat(queue.take()).hasSize(400);
                return (System.nanoTime() - start) / 1e6;
            }
        }

        @Override
        public void close() {
            if (node != null) {
                node.close();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1000, 0", "1, 5"})
    void restartWithABacklog(int queues, int priority) throws Exception {
        try (var ofCurrent = new FilledServer(current);
                var ofRelease = new FilledServer(released)) {
            ofCurrent.fill(queues, SendOptions.none().priority(priority));
            ofRelease.fill(queues, SendOptions.none().priority(priority));
            InterleavedComparison.compareWith(
                    RELEASE,
                    alternating(
                            "restart, " + queues + " queues, priority " + priority + ", ms",
                            ofCurrent::restartMillis,
                            ofRelease::restartMillis));
        }
    }
}
