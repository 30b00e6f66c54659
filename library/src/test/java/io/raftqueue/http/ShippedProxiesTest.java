package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.ReverseProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the server's proxy configurations with the real programs. Only addresses, paths and the user differ. */
@Tag("slow")
class ShippedProxiesTest {
    private static final String NGINX = ShippedProxy.NGINX;
    private static final String HAPROXY = ShippedProxy.HAPROXY;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** {@code -Dproxy.waitSeconds=70} outlasts the default timeouts of both programs. */
    private static final Duration LONG_POLL = Duration.ofSeconds(Long.getLong("proxy.waitSeconds", 1));

    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;
    private final List<HttpAdapter> servers = new ArrayList<>();
    private ReverseProxy proxy;
    private String address;

    @TempDir
    Path directory;

    @BeforeAll
    static void requirePrograms() {
        ReverseProxy.requireInstalled();
    }

    private void start(String file) throws IOException {
        for (int i = 1; i <= 3; i++) {
            servers.add(ShippedProxy.serve(node, i, directory));
        }
        proxy = ShippedProxy.start(
                file,
                UnaryOperator.identity(),
                servers.stream().map(HttpAdapter::address).toList(),
                directory);
        address = Https.register(proxy.address().substring("http://".length()));
    }

    @AfterEach
    void stop() {
        if (proxy != null) {
            proxy.close();
        }
        servers.forEach(HttpAdapter::close);
    }

    private RawHttp beginLongPoll() throws IOException {
        node.configureQueue("orders", settings -> settings).join(); // a receive from a missing queue gets 404
        var receiver = RawHttp.begin(address, "POST /queues/orders/receive?wait=10m");
        await().until(() -> fixture.waiting("orders") == 1);
        return receiver;
    }

    private int send(String body) throws IOException {
        return RawHttp.once(address, "POST /queues/orders/messages", body).status();
    }

    private String stored() throws IOException {
        return RawHttp.once(address, "GET /queues/orders/messages", null).text();
    }

    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void disconnectedReceiverTakesNoMessage(String file) throws IOException {
        start(file);
        beginLongPoll().close();

        await().until(() -> fixture.waiting("orders") == 0);
        assertThat(send("order 1")).isEqualTo(201);
        assertThat(stored()).contains("order 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void longPollIsNotCutShort(String file) throws IOException {
        Matcher minutes = Pattern.compile("(?m)^ +(?:proxy_read_timeout|timeout server) (\\d+)m")
                .matcher(ShippedProxy.configuration(file));
        assertThat(minutes.find()).isTrue();
        assertThat(Duration.ofMinutes(Long.parseLong(minutes.group(1))))
                .isGreaterThan(TimeLimits.MAX_WAIT.plusMinutes(1));

        start(file);
        try (RawHttp receiver = beginLongPoll()) {
            await().during(LONG_POLL).atMost(LONG_POLL.plus(TIMEOUT)).until(() -> fixture.waiting("orders") == 1);
            assertThat(send("order 1")).isEqualTo(201);
            assertThat(receiver.read().text()).contains("order 1");
        }
    }

    /** A worker reports its error in the query, which both programs limit to a few kilobytes by default. */
    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void longStackTraceIsAccepted(String file) throws IOException {
        start(file);
        assertThat(send("order 1")).isEqualTo(201);
        String receipt = node.queue("orders", PayloadCodec.string())
                .leaseAsync(1, TIMEOUT, Duration.ofHours(1))
                .join()
                .iterator()
                .next()
                .receipt();
        String trace = "failed%0A" + "%09at+a.B.c(B.java:1)%0A".repeat(3_000) + "Caused+by:+timeout";

        RawHttp.once(address, "POST /queues/orders/deliveries/" + receipt + "/nack?delay=1h&error=" + trace, "");

        assertThat(RawHttp.once(address, "GET /queues/orders/messages?state=delayed", null)
                        .text())
                .contains("Caused by: timeout");
    }

    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void largeBatchIsAccepted(String file) throws IOException {
        start(file);
        String batch = Collections.nCopies(30, '"' + "x".repeat(100_000) + '"').toString();

        assertStatus(201, RawHttp.once(address, "POST /queues/orders/messages:batch", batch));
    }

    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void deadNodeFailsNoSendAndDuplicatesNone(String file) throws IOException {
        start(file);
        servers.remove(0).close();

        for (int i = 0; i < 6; i++) {
            assertThat(send("order " + i)).isEqualTo(201);
        }
        assertThat(stored())
                .containsOnlyOnce("order 0")
                .containsOnlyOnce("order 3")
                .contains("order 5");
    }

    /** Without Sec-Fetch-Site, the node can only compare Origin with Host. */
    @ParameterizedTest
    @ValueSource(strings = {NGINX, HAPROXY})
    void webUiCanPostAndOtherSitesCannot(String file) throws IOException {
        start(file);

        assertStatus(201, postFromBrowser("Origin: https://" + address));
        assertStatus(201, postFromBrowser("Origin: https://" + address, "Sec-Fetch-Site: same-origin"));
        assertStatus(403, postFromBrowser("Origin: https://other.example"));
    }

    /** By default, nginx replaces Host with the name of its upstream block. */
    @Test
    void webUiBehindDefaultNginxIsToldToForwardHost() throws IOException {
        servers.add(HttpAdapter.builder(node).address("127.0.0.1:0").start());
        proxy = ReverseProxy.nginx("", servers.get(0).address());
        address = proxy.address().substring("http://".length());
        String origin = "Origin: " + proxy.address();

        for (RawHttp.RawResponse response : List.of(
                postFromBrowser(origin),
                postFromBrowser(origin, "Sec-Fetch-Site: same-origin"),
                postFromBrowser("Sec-Fetch-Site: none"))) {
            assertStatus(403, response);
            assertThat(response.text())
                    .contains("proxy_set_header Host $http_host")
                    .doesNotContain("the browser used");
        }
    }

    private RawHttp.RawResponse postFromBrowser(String... headers) throws IOException {
        return RawHttp.once(address, "POST /queues/orders/messages", "order", headers);
    }
}
