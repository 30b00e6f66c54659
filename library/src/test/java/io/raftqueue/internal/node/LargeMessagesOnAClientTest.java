package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.engine.clients.ClientService;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large messages neither exhaust a small client nor delay its other queues. */
@Tag("slow")
class LargeMessagesOnAClientTest {
    private static final int QUEUES = 100;
    private static final byte[] LARGE = new byte[1_000_000];

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture(64 << 20, 1 << 20);

    @AutoClose
    private final HttpAdapter http = fixture.serve();

    static final class Listeners {
        public static void main(String[] arguments) throws IOException, InterruptedException {
            var handled = new CountDownLatch(2 * QUEUES);
            String address = Files.readString(Path.of(arguments[0], "address"));
            try (RaftQueueClient client = Loopback.connect(address)) {
                for (int i = 0; i < QUEUES; i++) {
                    client.queue("q" + i, PayloadCodec.bytes()).subscribe(1, delivery -> {
                        Thread.sleep(delivery.payload().length / 2_000);
                        handled.countDown();
                    });
                }
                handled.await();
            }
        }
    }

    /** @param spacingMillis 0 for a burst, which the node signals; otherwise it leases each message as it arrives */
    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void clientWith64MegabytesDrainsTwoHundred(int spacingMillis, @TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("address"), http.address());
        var client = Threads.runOnNewThread(() -> ChildJvm.run(
                Listeners.class, directory, List.of("-Xmx64m", "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError")));
        var service = (ClientService) ((InternalNode) fixture.node).clientService();
        await().until(() -> service.hasWaitingClients("q" + (QUEUES - 1)));

        for (int i = 0; i < 2 * QUEUES; i++) {
            fixture.queue("q" + i % QUEUES, PayloadCodec.bytes()).send(LARGE);
            FaultProxy.parkUntil(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(spacingMillis));
        }

        assertThat(client.get().exitCode()).as(client.get().output()).isZero();
        assertThat(fixture.node.queues().stream().mapToLong(QueueStats::acked).sum())
                .isEqualTo(2 * QUEUES);
    }

    /** A round trip takes 20 ms, and each connection downloads a large message in a second. */
    @Test
    void smallQueueIsAboutAsPromptAsWithAClientOfItsOwn() {
        try (StubServer link = StubServer.withRule((connection, request) -> {
            byte[] response = StubServer.forward(http.address(), request);
            Thread.sleep(20 + response.length / 1_000);
            return response;
        })) {
            long apart = medianMillis(link.address(), "apart", false);
            long together = medianMillis(link.address(), "together", true);

            System.out.println("median latency: " + together + " ms in one client, " + apart + " ms with two");
            assertThat(together).isLessThanOrEqualTo(2 * apart);
        }
    }

    private long medianMillis(String address, String name, boolean shared) {
        RaftQueue<String> orders = fixture.queue("orders-" + name, PayloadCodec.string());
        Collections.nCopies(12, LARGE).forEach(fixture.queue("scans-" + name, PayloadCodec.bytes())::send);
        List<Long> nanos = new CopyOnWriteArrayList<>();
        try (RaftQueueClient client = Loopback.connect(address);
                RaftQueueClient other = Loopback.connect(address)) {
            (shared ? client : other)
                    .queue("scans-" + name, PayloadCodec.bytes())
                    .subscribe(1, scan -> {});
            client.queue(orders.name(), PayloadCodec.string())
                    .subscribe(1, order -> nanos.add(System.nanoTime() - Long.parseLong(order.payload())));
            for (int i = 0; i < 80; i++) {
                orders.send(Long.toString(System.nanoTime()));
                FaultProxy.parkUntil(System.nanoTime() + Duration.ofMillis(100).toNanos());
            }
            await().until(() -> nanos.size() == 80);
        }
        return TimeUnit.NANOSECONDS.toMillis(nanos.stream().sorted().toList().get(40));
    }
}
