package io.raftqueue.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.RawHttp.RawResponse;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.testing.TestCluster;
import io.raftqueue.testing.TestClusters;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class SqsOverloadTest {
    /** A Celery worker polls again after a 503, but exits after a 403. */
    @Test
    void overloadedReceiveIsAServerError() throws Exception {
        try (TestCluster cluster = TestClusters.start(1);
                HttpAdapter http = HttpAdapter.builder(cluster.node(1))
                        .address("localhost:0")
                        .tuned(l -> new Limits(
                                l.bodyBytes(),
                                l.bodyMemory(),
                                0,
                                l.connections(),
                                l.bodyTimeout(),
                                l.responseTimeout()))
                        .start()) {
            RawResponse receive = call(http, "ReceiveMessage");
            RawResponse send = call(http, "SendMessage");

            assertThat(List.of(receive.text(), send.text())).allMatch(text -> text.contains("#RequestThrottled"));
            assertThat(receive.status()).isEqualTo(503);
            assertThat(send.status()).isEqualTo(403);
        }
    }

    private static RawResponse call(HttpAdapter http, String action) throws IOException {
        return RawHttp.once(
                http.address(), "POST / HTTP/1.1", List.of("X-Amz-Target: AmazonSQS." + action), "{}".getBytes(UTF_8));
    }
}
