package io.raftqueue.server.client.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.SendOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ImportedLineTest {
    /** A line may wait in its batch until the input ends, which would postpone a relative delay. */
    @Test
    void aDelayedMessageIsSentWithItsDueTime() throws IOException {
        Instant due = Instant.now().plus(Duration.ofHours(1)).truncatedTo(ChronoUnit.MILLIS);

        Outgoing message = parse("delayed", "\"delay\":\"10h\",\"delayedUntil\":\"" + due + '"');

        assertThat(message.options()).isEqualTo(SendOptions.none().at(due));
    }

    @Test
    void aDueTimeNeedsNoDelay() throws IOException {
        Instant due = Instant.now().plus(Duration.ofHours(1));

        assertThat(parse("delayed", "\"delayedUntil\":\"" + due + '"').options().at())
                .isEqualTo(due);
    }

    @Test
    void aDueTimeMayHaveASpaceAfterItsDate() throws IOException {
        assertThat(parse("delayed", "\"delay\":\"1h\",\"delayedUntil\":\"2020-01-31 12:00:00Z\"")
                        .options())
                .isEqualTo(SendOptions.none());
    }

    @ParameterizedTest
    @CsvSource({
        "delay, \"1h30m\"",
        "delay, 3600",
        "delay, \"367d\"",
        "delay, \"999999999d\"",
        "ttl, \"1.5h\"",
        "delayedUntil, 1811808000000",
        "delayedUntil, \"tomorrow\"",
        "delayedUntil, \"9999-01-01T00:00:00Z\""
    })
    void anUnusableTimeIsRefusedByItsName(String field, String json) {
        assertThatThrownBy(() -> parse("delayed", '"' + field + "\":" + json)).hasMessageStartingWith(field + " is ");
    }

    @Test
    void nullAndZeroMeanNoDelay() throws IOException {
        assertThat(parse("ready", "\"delay\":0,\"delayedUntil\":null,\"ttl\":null")
                        .options())
                .isEqualTo(SendOptions.none());
    }

    /** A script that shortens errors may cut a surrogate pair, which no header can hold. */
    @Test
    void aBrokenCharacterInAnErrorIsReplaced() throws IOException {
        assertThat(parse("dead", "\"error\":\"no \\ud83d\"").message().headers())
                .containsEntry(":error", "no ?");
    }

    @Test
    void aLongErrorIsShortenedLikeThatOfAWorker() throws IOException {
        assertThat(parse("dead", "\"error\":\"" + "e".repeat(70_000) + '"')
                        .message()
                        .headers()
                        .get(":error"))
                .hasSize(1_024);
    }

    private static Outgoing parse(String state, String fields) throws IOException {
        String line = "{\"queue\":\"q\",\"state\":\"%s\",\"id\":\"1\",\"payload\":1,%s}".formatted(state, fields);
        return parse(line.getBytes(UTF_8)).toOutgoing();
    }

    /** Its queue had no salt. With that of the new cluster, it would get the SQS ID of another message. */
    @Test
    void aMovedDeadLetterFromAnEarlierReleaseGetsHeadersThatCanBeTakenBack() throws IOException {
        String line = """
                {"queue":"q","state":"dead","id":"1","payload":1,"error":"new","headers":{":origin":"a 7 1 a",":error":"old"}}""";

        Outgoing message = parse(line.getBytes(UTF_8)).toOutgoing().withKey("k");

        assertThat(message.message().headers())
                .containsEntry("aws.sqs.idSalt", "0")
                .containsEntry(":error", "new");
        assertThat(message.withoutAddedHeaders().message().headers())
                .isEqualTo(Map.of(":origin", "a 7 1 a", ":error", "old"));
    }

    /** Tools that give all lines the same columns write null for what a line lacks. */
    @ParameterizedTest
    @ValueSource(strings = {"name", "key", "group", "priority", "headers", "contentType", "payloadBase64"})
    void aNullFieldIsAMissingOne(String field) throws IOException {
        String line = "{\"queue\":\"q\",\"state\":\"ready\",\"id\":\"1\",\"payload\":null%s}";

        ImportedLine withNull = parse(line.formatted(",\"" + field + "\": null").getBytes(UTF_8));

        assertThat(withNull)
                .usingRecursiveComparison()
                .isEqualTo(parse(line.formatted("").getBytes(UTF_8)));
        assertThat(withNull.toOutgoing().message().payload()).asString().isEqualTo("null");
    }

    @Test
    void aNullHeaderIsAMissingOne() throws IOException {
        assertThat(parse("ready", "\"headers\":{\"a\":null,\"b\":\"null\"}")
                        .options()
                        .headers())
                .isEqualTo(Map.of("b", "null"));
    }

    @Test
    void settingsMayHaveTheNullFieldsOfMessages() throws IOException {
        String line = "{\"queue\":\"q\",\"queueSettings\":{},\"id\":null,\"payload\":null}";

        assertThat(parse(line.getBytes(UTF_8)).kind()).isEqualTo(ImportedLine.Kind.SETTINGS);
    }

    /** pandas writes a column of whole numbers this way if some lines lack it. */
    @Test
    void aPriorityMayHaveADecimalPoint() throws IOException {
        assertThat(parse("ready", "\"priority\":3.0").options().priority()).isEqualTo(3);
        assertThatThrownBy(() -> parse("ready", "\"priority\":3.5")).hasMessageContaining("a whole number");
    }

    private static ImportedLine parse(byte[] line) throws IOException {
        return ImportedLine.parse(line, field -> {
            throw new AssertionError(field + " is ignored");
        });
    }
}
