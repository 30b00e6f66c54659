package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.http.routes.CommentRoutes;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.ClassPaths;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import javax.management.ObjectName;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Building and starting the adapter. */
class HttpAdapterTest {
    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;

    private HttpAdapter start(String address) {
        return HttpAdapter.builder(node).address(address).start();
    }

    @ParameterizedTest
    @ValueSource(strings = {":0", "0.0.0.0:0", "[::]:0"})
    void externalAddressRequiresOptIn(String address) throws IOException {
        assertThatThrownBy(() -> start(address))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(address)
                .hasMessageContaining("insecure");

        try (var http =
                HttpAdapter.builder(node).address(address).insecure(true).start()) {
            String port = http.address().substring(http.address().lastIndexOf(':'));
            var root = RawHttp.once("127.0.0.1" + port, "GET / HTTP/1.1", List.of("Host: evil.example"), null);
            assertThat(root.text()).doesNotContain("evil");
            if (address.equals(":0")) {
                // The wildcard address has no name, so the server reports the address that the client used.
                assertThat(root.text()).contains("http://127.0.0.1" + port + "/send");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:0", "127.0.0.1:0", "[::1]:0"})
    void loopbackRequiresNoOptIn(String address) throws IOException {
        try (var http = start(address)) {
            assertThat(http.address()).startsWith(address.substring(0, address.length() - 1));
            assertThat(http.address()).doesNotEndWith(":0");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "localhost",
                "localhost:",
                "localhost:x",
                "localhost:65536",
                "a b:1",
                "::1:3000",
                "http://x:1"
            })
    void malformedAddressIsRejectedImmediately(String address) {
        assertThatThrownBy(() -> HttpAdapter.builder(node).address(address))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("address \"" + address + "\"");
    }

    /** XNIO never unregisters its MBean, which would pin the class loader of an undeployed application. */
    @Test
    void closeLeavesNoMBeans() throws Exception {
        start("localhost:0").close();
        assertThat(ManagementFactory.getPlatformMBeanServer().queryNames(new ObjectName("org.xnio:*"), null))
                .isEmpty();
    }

    /** The queue of {@code RaftQueue.builder} is also that of the comments, so an application's orders would arrive empty. */
    @Test
    void theFirstCommentThatLosesFieldsLogsTheRouteForOtherMessages() throws IOException {
        try (var http = start("localhost:0");
                var log = new LoggedLines(CommentRoutes.class)) {
            assertStatus(201, RawHttp.once(http.address(), "POST /send", "{\"author\":\"Ann\"}"));
            assertThat(log.drain()).isEmpty();

            for (int i = 0; i < 2; i++) {
                assertStatus(201, RawHttp.once(http.address(), "POST /send", "{\"id\":\"A-1\",\"cents\":990}"));
            }
            assertThat(log.drain())
                    .singleElement()
                    .asString()
                    .startsWith("WARN POST /send")
                    .contains("POST /queues/default/messages");
        }
    }

    @Test
    void anAddressInUseIsNamed() {
        try (var first = start("localhost:0")) {
            assertThatThrownBy(() -> start(first.address()))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(first.address())
                    .hasMessageContaining("in use");
        }
    }

    @Test
    void eachSettingIsSetOnce() {
        assertThatThrownBy(() -> HttpAdapter.builder(node).bodyLimit(1000).bodyLimit(2000))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("1000");
        assertThatThrownBy(() -> HttpAdapter.builder(node).bodyLimit(0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void theSameAddressCanBeUsedAgainAfterClose() throws IOException {
        String address;
        try (var first = start("localhost:" + FreePorts.one())) {
            address = first.address();
            RawHttp.once(address, "GET /stats HTTP/1.1", List.of(), null);
            first.close();
        }
        try (var second = start(address)) {
            assertStatus(200, RawHttp.once(address, "GET /livez HTTP/1.1", List.of(), null));
        }
    }

    @Test
    void missingUndertowIsReported() throws Exception {
        try (var loader = ClassPaths.without(".*(undertow|xnio).*")) {
            Class<?> nodeType = loader.loadClass(RaftNode.class.getName());
            Object anyNode = Proxy.newProxyInstance(loader, new Class<?>[] {nodeType}, (p, m, a) -> null);
            Class<?> adapter = loader.loadClass(HttpAdapter.class.getName());
            Object builder = adapter.getMethod("builder", nodeType).invoke(null, anyNode);

            assertThatThrownBy(() -> builder.getClass().getMethod("start").invoke(builder))
                    .isInstanceOf(InvocationTargetException.class)
                    .cause()
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("HttpAdapter needs io.undertow:undertow-core on the class path");
        }
    }
}
