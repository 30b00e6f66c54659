package io.raftqueue.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The routes that change subscriptions refuse what they would otherwise ignore. */
class SubscriptionConditionsTest {
    private static int status(HttpAdapter http, String method, String suffix, String body, String... headers)
            throws IOException {
        String line = method + " /queues/orders/subscriptions" + suffix + " HTTP/1.1";
        return RawHttp.once(http.address(), line, List.of(headers), body.getBytes(UTF_8))
                .status();
    }

    @Test
    void aConditionOrAnUnexpectedBodyChangesNothing() throws IOException {
        try (RaftNode node = TestNodes.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> topic = node.queue("orders", PayloadCodec.string());
            topic.addSubscription(Subscription.of("billing"));
            String change = "{\"dropWhenFull\":true}";
            String conversion = "{\"subscriptions\":[{\"queue\":\"emails\"}]}";

            assertThat(status(http, "PUT", "/billing", change, "If-None-Match: *"))
                    .isEqualTo(412);
            assertThat(status(http, "POST", ":convert", conversion, "If-None-Match: *"))
                    .isEqualTo(412);
            assertThat(status(http, "DELETE", "/billing", "", "If-Match: \"1\""))
                    .isEqualTo(412);
            assertThat(status(http, "DELETE", "/billing", change)).isEqualTo(400);

            assertThat(topic.subscriptions())
                    .map(SubscriptionStatus::subscription)
                    .containsExactly(Subscription.of("billing"));
        }
    }
}
