package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests a client that follows the documented rules for retrying numbered requests. */
class TruncatedNumberedRequestTest extends ProxiedNodeFixture {
    private static final Set<Integer> RETRY_WITH_SAME_NUMBER = Set.of(408, 429, 500, 502, 503, 504, 507);

    private String inNewSession() {
        return "POST /queues/" + name + "/messages HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                + "Raftqueue-Session: " + UUID.randomUUID() + "\r\nRaftqueue-Request: 1\r\n"
                + "Content-Length: 5\r\n\r\nhello";
    }

    @Test
    void storesOnceWhenRetryIsTruncated() throws IOException {
        String request = inNewSession();
        dropResponse(request);

        String response = truncateRequest(request);
        forward(response.isEmpty() || RETRY_WITH_SAME_NUMBER.contains(status(response)) ? request : inNewSession());

        assertThat(stored()).as(response.lines().findFirst().orElse("")).containsExactly("hello");
    }
}
