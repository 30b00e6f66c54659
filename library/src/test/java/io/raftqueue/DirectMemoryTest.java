package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Buildpack images allow 10 MB of direct memory, and a web server has 200 threads. */
@Tag("slow")
class DirectMemoryTest {
    private static final int THREADS = 200;

    /** Looks up documents on all threads at once. There are more than the log's cache holds. */
    static final class StatusPage {
        private static byte[] document(long id) {
            byte[] bytes = new byte[200_000];
            new Random(id).nextBytes(bytes);
            return bytes;
        }

        public static void main(String[] args) throws Exception {
            Duration timeout = Duration.ofMinutes(2);
            try (var queue = RaftQueue.builder(PayloadCodec.bytes())
                    .directory(Path.of(args[1]))
                    .standalone()
                    .timeout(timeout)
                    .start()) {
                for (int id = 1; id <= 2 * THREADS; id++) {
                    queue.send(document(id));
                }
                if (args[0].equals("node")) {
                    lookUp(queue);
                } else {
                    try (var http = HttpAdapter.builder(queue.node())
                                    .address("127.0.0.1:0")
                                    .start();
                            var remote = RaftQueue.connect(PayloadCodec.bytes())
                                    .to(http.address())
                                    .timeout(timeout)
                                    .open()) {
                        lookUp(remote);
                    }
                }
            }
        }

        private static void lookUp(RaftQueue<byte[]> queue) throws Exception {
            List<Callable<Boolean>> lookups = new ArrayList<>();
            for (int i = 1; i <= THREADS; i++) {
                long id = i;
                lookups.add(() -> Arrays.equals(queue.find(id).message().payload(), document(id)));
            }
            ExecutorService web = Executors.newFixedThreadPool(THREADS);
            try {
                for (Future<Boolean> intact : web.invokeAll(lookups)) {
                    assertThat(intact.get()).isTrue();
                }
                assertThat(queue.poll()).isEqualTo(document(1));
            } finally {
                web.shutdown();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"node", "client"})
    void lookupsOfManyThreadsFitIntoTenMegabytes(String through, @TempDir Path directory) throws Exception {
        Path output = directory.resolve("output.txt");
        Process application = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:MaxDirectMemorySize=10M",
                        "-Xmx512m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        StatusPage.class.getName(),
                        through,
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int status = application.waitFor();
            assertThat(Files.readString(output)).doesNotContain("OutOfMemoryError");
            assertThat(status).as(Files.readString(output)).isZero();
        } finally {
            application.destroyForcibly();
        }
    }
}
