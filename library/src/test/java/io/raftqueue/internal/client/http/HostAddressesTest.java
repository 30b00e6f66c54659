package io.raftqueue.internal.client.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a pool whose host name has several or changing addresses. */
class HostAddressesTest {
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(1);
    private final StubServer a = StubServer.responding("a");
    private final StubServer b = StubServer.responding("b");
    private final StubServer c = StubServer.responding("c");
    private final List<Integer> attempts = new CopyOnWriteArrayList<>();
    private volatile List<InetSocketAddress> records = List.of(a.socketAddress(), b.socketAddress());
    private final ConnectionPool pool = new ConnectionPool(
            ServerAddress.parse("queue.invalid:3000"), null, Clock.SYSTEM, threads, (host, attempt) -> {
                attempts.add(attempt);
                return records;
            });

    @AfterEach
    void close() {
        pool.close();
        threads.shutdownNow();
        List.of(a, b, c).forEach(StubServer::close);
    }

    private String get() throws IOException {
        try (ClientResponse response = pool.send(new HttpRequest("GET", "/", List.of(), new byte[0]), 60_000, 0)) {
            return new String(response.readAllBytes(), ISO_8859_1);
        }
    }

    @Test
    void failoverVisitsEveryAddressEvenIfTheDnsRotatesThem() throws IOException {
        records = List.of(a.socketAddress(), b.socketAddress(), c.socketAddress());
        var visited = new ArrayList<String>();
        for (int i = 0; i < 6; i++) {
            visited.add(get());
            assertThat(pool.failures()).isEqualTo(new ConnectionPool.Failures(records, i, Math.max(0, i - 2)));
            pool.failOver();
            var rotated = new ArrayList<>(records);
            Collections.rotate(rotated, 1);
            records = rotated;
        }
        assertThat(visited.subList(0, 3))
                .containsExactlyInAnyOrder("a", "b", "c")
                .isEqualTo(visited.subList(3, 6));
        assertThat(pool.addressCount()).isEqualTo(3);
    }

    @Test
    void lateFailoverOfAnotherThreadSparesTheNewAddress() throws Exception {
        assertThat(threads.submit(this::get).get()).isEqualTo("a");
        assertThat(get()).isEqualTo("a");
        pool.failOver();
        assertThat(get()).isEqualTo("b");

        threads.submit(pool::failOver).get();

        assertThat(get()).isEqualTo("b");
    }

    @Test
    void refusingAddressIsSkipped() throws IOException {
        records = List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one()), b.socketAddress());
        assertThat(get()).isEqualTo("b");
    }

    @Test
    void failoverBypassesTheDnsCache() throws IOException {
        get();
        pool.failOver();
        get();
        assertThat(attempts).startsWith(0).endsWith(1);
    }

    @Test
    @Tag("gate")
    void busyConnectionFollowsChangedAddress() throws IOException {
        assertThat(get()).isEqualTo("a");
        records = List.of(c.socketAddress());
        await().until(() -> get().equals("c"));
        assertThat(pool.addressCount()).isEqualTo(1);
    }
}
