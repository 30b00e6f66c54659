package io.raftqueue.released;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.ProblemJson;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Problems keep their released status, type and title. Under RFC 9457 only the detail varies between occurrences. */
@Tag("deterministic")
class ReleasedProblemsTest {
    private static final String RELEASED = """
            400 malformed The request is malformed
            400 use-https This port speaks HTTPS
            401 no-token A token is needed
            403 not-allowed The client may not do this
            403 foreign-page A page of another site may not use this server
            404 not-found Not found
            405 method The method is not allowed here
            408 too-slow The body did not arrive in time
            408 hung-up The client closed its side of the connection
            409 conflict The membership does not allow this
            409 stale-delivery The delivery is stale
            409 leased The message is leased
            410 session-over The session or its answer is not known
            422 key-reused The key belongs to a message with other content
            413 too-large The body is too large
            412 condition The condition cannot be checked
            415 encoded The body is compressed or encoded
            429 queue-full The queue is full
            429 too-often The client asks too often
            429 overloaded This node is overloaded
            502 unreachable Nothing answers at that address
            503 no-leader There is no leader
            503 node-failed This node has failed
            503 closing This node is shutting down
            507 storage-full The disk is nearly full
            504 outcome-unknown The outcome was not known at the deadline
            500 internal Unexpected error
            """;

    @Test
    void releasedProblemsAreUnchanged() throws IOException {
        var current = new ArrayList<String>();
        for (Problem problem : Problem.values()) {
            Response response = problem.response("");
            JsonNode json = new ObjectMapper()
                    .readTree(ProblemJson.FORMAT
                            .format(response.error(), response)
                            .body()
                            .get(0));
            String type = json.path("type").asText();
            current.add(response.status() + " " + type.substring(type.lastIndexOf(':') + 1) + " "
                    + json.path("title").asText());
        }
        assertThat(current).containsAll(RELEASED.lines().toList());
    }
}
