package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.ClosedException;
import io.raftqueue.CodecException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.KeyReusedException;
import io.raftqueue.MembershipException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.pages.Page;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The manual's error table lists every error, and agrees with the code about each. */
@Tag("deterministic")
class ErrorTableTest {
    private static final Pattern STATUS_AND_TYPE = Pattern.compile("(\\d{3}) `([a-z-]+)`");

    private List<Row> rows;

    private record Row(String exception, String http, String applied, String retry) {
        Set<String> problems() {
            return STATUS_AND_TYPE
                    .matcher(http)
                    .results()
                    .map(found -> found.group(1) + " " + found.group(2))
                    .collect(Collectors.toSet());
        }
    }

    @BeforeEach
    void read() throws IOException {
        rows = Page.of("library/docs/errors.md").tables("## Error reference").stream()
                .map(cells -> new Row(cells.get(0), cells.get(1), cells.get(2), cells.get(4)))
                .toList();
    }

    static Stream<RaftQueueException> exceptions() {
        return Stream.concat(
                Stream.of(MembershipException.Reason.values()).map(reason -> new MembershipException(reason, "")),
                Stream.of(
                        new ClosedException(""),
                        new CodecException("", null, new IOException()),
                        new CodecException(
                                "",
                                new EncodedMessage(1, new byte[0], "text/plain", Map.of(), Instant.EPOCH, null),
                                new IOException()),
                        new KeyReusedException(""),
                        new MessageTooLargeException(""),
                        new NoLeaderException(""),
                        new NodeFailedException(""),
                        new NotAllowedException(""),
                        new OutcomeUnknownException(""),
                        new OverloadedException(""),
                        new QueueFullException(""),
                        new StaleDeliveryException(""),
                        new StorageFullException("")));
    }

    @ParameterizedTest
    @MethodSource("exceptions")
    void retryAdviceMatchesTable(RaftQueueException exception) throws IOException {
        String name = "`" + exception.getClass().getSimpleName() + "`";
        List<Row> matching = rows.stream()
                .filter(row -> row.exception().startsWith(name))
                .filter(row -> !(exception instanceof CodecException codec)
                        || row.exception().contains(codec.undecoded() == null ? "without" : "with `"))
                .toList();

        assertThat(matching).isNotEmpty();
        for (Row row : matching) {
            switch (exception.retry()) {
                case NOT_APPLIED -> assertThat(row.retry()).startsWith("is safe");
                case USELESS -> assertThat(row.retry()).startsWith("is useless");
                case MAY_HAVE_BEEN_APPLIED -> assertThat(row.applied()).isEqualTo("perhaps");
            }
            if (!row.http().isEmpty()) {
                assertThat(row.problems()).contains(problem(Problem.of(exception)));
                assertThat(problem(Problem.of(exception)))
                        .endsWith(" " + exception.errorCause().code().text());
            }
        }
    }

    @Test
    void everyExceptionIsCovered() throws IOException {
        Set<String> tried = Stream.concat(
                        exceptions(), Stream.of(new InvalidRequestException(ErrorCause.of(ErrorCode.MALFORMED), "")))
                .map(exception -> exception.getClass().getSimpleName() + ".java")
                .collect(Collectors.toSet());
        assertThat(TestFiles.names(Path.of("src/main/java/io/raftqueue")))
                .filteredOn(source -> source.endsWith("Exception.java") && !source.equals("RaftQueueException.java"))
                .containsExactlyInAnyOrderElementsOf(tried);
    }

    @Test
    void everyProblemIsListed() throws IOException {
        for (Problem problem : Problem.values()) {
            Response response = problem.response("");
            String written = problem(response);
            List<Row> matching = rows.stream()
                    .filter(row -> row.problems().contains(written))
                    .toList();
            assertThat(matching).as("rows of %s", written).isNotEmpty();
            assertThat(matching)
                    .allMatch(row -> row.applied().equals("perhaps") == Problem.isOutcomeUnknown(response.status()));
        }
        assertThat(rows.stream().flatMap(row -> row.problems().stream()).distinct())
                .hasSize(Problem.values().length);
    }

    /** Formats the problem as the table does. */
    private static String problem(Response response) throws IOException {
        String type = new ObjectMapper()
                .readTree(ProblemJson.FORMAT
                        .format(response.error(), response)
                        .body()
                        .get(0))
                .path("type")
                .asText();
        return response.status() + " " + type.substring(type.lastIndexOf(':') + 1);
    }
}
