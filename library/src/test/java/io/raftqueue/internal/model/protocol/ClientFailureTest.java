package io.raftqueue.internal.model.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class ClientFailureTest {
    private static final ErrorCause CAUSE = ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, "q", "t");

    private static ErrorCause causeOf(String bytes) {
        var in = new WireReader("failure", bytes.getBytes(StandardCharsets.US_ASCII));
        ClientFailure failure = ClientFailure.read(in);
        in.end();
        return ((RaftQueueException) failure.exception()).errorCause();
    }

    private static String bytes(ClientFailure failure) {
        var out = new WireWriter(64);
        failure.write(out);
        return new String(out.toByteArray(), StandardCharsets.US_ASCII);
    }

    private static ProtocolResponse response(Result result, Map<Integer, ClientFailure> failures) {
        return new ProtocolResponse(
                CommandCodec.LEVEL, 0, null, 0, "", Map.of(), List.of(result), failures, List.of(), null);
    }

    @Test
    void goldenBytes() {
        String golden = "\102\002no\020tenant-heap-full\001q\001t";
        assertThat(bytes(ClientFailure.of(new OverloadedException(CAUSE, "no"))))
                .isEqualTo(golden);
        assertThat(causeOf(golden)).isEqualTo(CAUSE);
    }

    @Test
    void aCodeOfANewerServerReadsAsThatOfItsKind() {
        assertThat(causeOf("\102\002no\003new\001q\000")).isEqualTo(ErrorCause.of(ErrorCode.OVERLOADED, "q"));
    }

    @Test
    void thePhraseCountsOnlyWithoutACode() {
        var failure = ClientFailure.of(
                new OverloadedException("tenant a has used up the share of one tenant in this node's heap"));
        assertThat(causeOf(bytes(failure)).code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(causeOf(bytes(failure.withoutCause())).code()).isEqualTo(ErrorCode.TENANT_HEAP_FULL);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void aReleasedClientGetsNoCause(int level) {
        var failed = response(new Result.Done(), Map.of(0, ClientFailure.of(new OverloadedException(CAUSE, "no"))));
        assertThat(bytes(failed.forClient(level).failures().get(0))).isEqualTo("\002\002no");
    }

    @ParameterizedTest
    @CsvSource({"0, ., ", "0, acme, ", "9, ., ", "9, acme, acme", "10, ., ."})
    void aClientGetsOnlyTheTenantsThatItCanInterpret(int level, String tenant, String seen) {
        var full = response(new Result.Refused(Result.Refusal.QUEUE_FULL, 1, tenant), Map.of());
        assertThat(full.forClient(level).results())
                .containsExactly(new Result.Refused(Result.Refusal.QUEUE_FULL, 1, seen));
    }

    @ParameterizedTest
    @CsvSource({"10, false", "11, true"})
    void onlyANewClientLearnsThatALeasedMessageWasCancelled(int level, boolean seen) {
        var leased = new StoredOutcome(
                7, OutcomeKind.LEASED, 6, 0, null, 0, new StoredOutcome.Attempts(StoredState.LEASED, 1, 9, true));
        List<Result> results = response(new Result.LookedUp(List.of(leased)), Map.of())
                .forClient(level)
                .results();

        assertThat(results).containsExactly(new Result.LookedUp(List.of(leased.withCancelledLease(seen))));
    }

    static Stream<Arguments> failures() {
        return Stream.of(
                Arguments.of(new OutcomeUnknownException("no"), Kind.UNKNOWN, OutcomeUnknownException.class),
                Arguments.of(new NoLeaderException("no"), Kind.UNAVAILABLE, NoLeaderException.class),
                Arguments.of(new ClosedException("no"), Kind.UNAVAILABLE, NoLeaderException.class),
                Arguments.of(new NodeFailedException("no"), Kind.UNAVAILABLE, NoLeaderException.class),
                Arguments.of(new IllegalArgumentException("no"), Kind.MALFORMED, IllegalArgumentException.class));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aFailureKeepsItsRetryAdvice(Throwable onServer, Kind kind, Class<?> onClient) {
        assertThat(ClientFailure.of(onServer).kind()).isEqualTo(kind);
        assertThat(ClientFailure.of(onServer).exception()).isInstanceOf(onClient);
    }

    @Test
    void aKindOfANewerServerIsNotRetried() {
        assertThat(ClientFailure.read(new WireReader("failure", new byte[] {63, 0}))
                        .isTransient())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"TOO_LARGE, TOO_LARGE", "TOO_MANY_COPIES, TOO_LARGE", "EXPIRES_FIRST, MALFORMED"})
    void aClientWithoutTopicsGetsTheirRefusalsAsFailures(Result.Refusal reason, Kind kind) {
        var seen =
                response(new Result.Refused(reason, 0, null, "audit"), Map.of()).forClient(0);

        assertThat(seen.results()).containsOnlyNulls();
        assertThat(seen.failures().get(0).kind()).isEqualTo(kind);
    }

    @Test
    void aClientWithoutTopicsGetsAFullSubscriberAsAFullQueue() {
        var seen = response(new Result.Refused(Result.Refusal.QUEUE_FULL, 0, null, "audit"), Map.of())
                .forClient(0);

        assertThat(seen.results()).containsExactly(new Result.Refused(Result.Refusal.QUEUE_FULL));
        assertThat(seen.statusLine()).contains("audit");
    }
}
