package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCode;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class ResponseCodeTest {
    private static ErrorCode codeOf(int status, String fields) {
        return new NodeClient.Response(
                        status,
                        ("{'type':'urn:raftqueue:not-applied:any'," + fields + "}").replace('\'', '"'),
                        Optional.empty(),
                        false)
                .code();
    }

    @ParameterizedTest
    @CsvSource({
        "409, another membership change is still running; nothing was changed, CHANGE_IN_PROGRESS",
        "404, there is no queue a, NO_SUCH_QUEUE",
        "404, nothing is served at this path, NO_SUCH_ROUTE"
    })
    void theWordingCountsOnlyForAServerWithoutCodes(int status, String released, ErrorCode code) {
        assertThat(codeOf(status, "'detail':'" + released + "'")).isEqualTo(code);
        assertThat(codeOf(status, "'detail':'reworded','code':'" + code.text() + "'"))
                .isEqualTo(code);
        assertThat(codeOf(status, "'detail':'" + released + "','code':'conflict'"))
                .isEqualTo(ErrorCode.CONFLICT);
    }
}
