package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.RawHttp.RawResponse;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class SqsOverloadTest {
    /** A Celery worker polls again after a 503, but exits after a 403. */
    @Test
    void overloadedReceiveIsAServerError() throws Exception {
        try (var fixture = new SingleNodeFixture();
                HttpAdapter http = HttpAdapter.builder(fixture.node)
                        .address("localhost:0")
                        .tuned(l -> new Limits(
                                l.bodyBytes(),
                                l.bodyMemory(),
                                0,
                                l.connections(),
                                l.bodyTimeout(),
                                l.responseTimeout()))
                        .start()) {
            RawResponse receive =
                    RawHttp.once(http.address(), "POST /", "{}", "X-Amz-Target: AmazonSQS.ReceiveMessage");
            RawResponse send = RawHttp.once(http.address(), "POST /", "{}", "X-Amz-Target: AmazonSQS.SendMessage");

            assertThat(List.of(receive.text(), send.text())).allMatch(text -> text.contains("#RequestThrottled"));
            assertThat(receive.status()).isEqualTo(503);
            assertThat(send.status()).isEqualTo(403);
        }
    }
}
