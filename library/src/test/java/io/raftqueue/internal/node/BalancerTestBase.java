package io.raftqueue.internal.node;

import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;

/** Base class that gives each test a node behind a load balancer, whose rule the test may replace. */
abstract class BalancerTestBase {
    /** The end of the headers, the version, no cluster id, and the type of a request that waits for messages. */
    static final String AWAIT = "\r\n\r\n\2\0\22";

    /** The same for a request with commands. */
    static final String APPLY = "\r\n\r\n\2\0\1";

    final SingleNodeFixture fixture;
    final HttpAdapter http;
    final StubServer balancer = StubServer.withRule(this::forward);

    BalancerTestBase() {
        this(new SingleNodeFixture());
    }

    BalancerTestBase(SingleNodeFixture fixture) {
        this.fixture = fixture;
        http = fixture.serve();
    }

    @AfterEach
    final void closeServers() {
        balancer.close();
        fixture.close();
    }

    /** The initial rule of the balancer. */
    byte[] forward(int connection, byte[] request) throws IOException {
        return StubServer.forward(http.address(), request);
    }

    static boolean contains(byte[] request, String text) {
        return new String(request, StandardCharsets.ISO_8859_1).contains(text);
    }

    static ClientRequest decode(byte[] request) {
        return ClientRequest.decode(StubServer.bodyOf(request)).request();
    }
}
