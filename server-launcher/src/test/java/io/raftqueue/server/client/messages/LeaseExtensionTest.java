package io.raftqueue.server.client.messages;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LeaseExtensionTest {
    private static final String UNKNOWN =
            "{\"type\":\"urn:raftqueue:not-applied:malformed\",\"detail\":\"that is not a receipt of this cluster\"}";

    /** As after a restore: a command that started earlier is still running, while others have new receipts. */
    @Test
    void rejectedExtensionDoesNotBlockOthers() throws Exception {
        var requestedPaths = new ConcurrentLinkedQueue<String>();
        HttpServer node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/", exchange -> {
            requestedPaths.add(exchange.getRequestURI().getPath());
            boolean old = exchange.getRequestURI().getPath().contains("/old/");
            exchange.sendResponseHeaders(old ? 400 : 204, old ? UNKNOWN.length() : -1);
            exchange.getResponseBody().write(old ? UNKNOWN.getBytes("US-ASCII") : new byte[0]);
            exchange.close();
        });
        node.start();
        try {
            var client = new ClusterClient(
                    List.of(new HostPort("127.0.0.1", node.getAddress().getPort())), ClientCredentials.NONE);
            String body = "{\"messages\":[{\"id\":\"1\",\"payload\":1,\"receipt\":\"old\"},"
                    + "{\"id\":\"2\",\"payload\":2,\"receipt\":\"new\"}]}";
            List<ReceivedMessage> running = ReceivedMessage.of(new NodeClient.Response(200, body, Optional.empty()));

            new HeldLeases(client, "orders", Duration.ofSeconds(30), Duration.ZERO).extend(running);

            assertThat(requestedPaths)
                    .containsExactly("/queues/orders/deliveries/old/extend", "/queues/orders/deliveries/new/extend");
        } finally {
            node.stop(0);
        }
    }
}
