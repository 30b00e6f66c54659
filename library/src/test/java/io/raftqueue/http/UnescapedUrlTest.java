package io.raftqueue.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Request targets with characters that a client did not escape, on the routes of queues and of SQS. */
class UnescapedUrlTest extends ServedNodeFixture {
    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    /** Sends the target as it was typed, as curl does. */
    private static String postUnescaped(String target, Charset charset) throws IOException {
        try (var connection = new RawHttp(http.address())) {
            connection.write(("POST " + target + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}")
                    .getBytes(charset));
            RawHttp.RawResponse response = connection.read();
            return response.status() + " " + new String(response.body(), UTF_8);
        }
    }

    @ParameterizedTest
    @CsvSource({"Müller,Müller", "auth0|17,auth0|17", "{a^b}<`>,{a^b}<`>", "東京,東京", "ü%C3%BC+%2541%26%2B,üü %41&+"})
    void aValueArrivesAsItWasTyped(String typed, String group) throws IOException {
        assertThat(postUnescaped("/queues/q/messages?group=" + typed, UTF_8)).startsWith("201");
        assertThat(postUnescaped("/queues/q/receive", UTF_8)).contains("\"group\":\"" + group + "\"");
    }

    @Test
    void aRefusalHasItsReason() throws IOException {
        assertThat(postUnescaped("/queues/other/messages?group=Müller", ISO_8859_1))
                .startsWith("400")
                .contains("not UTF-8");
        assertThat(postUnescaped("/queues/Müller/messages", UTF_8))
                .startsWith("400")
                .contains("queue name");
        assertThat(postUnescaped("/queues/other/messages?group=a\033b", UTF_8))
                .startsWith("400")
                .contains("%1B");
        assertThat(postUnescaped("/queues/other/messages?group=a#b", UTF_8))
                .startsWith("400")
                .contains("%23");
    }

    @Test
    void theSqsProtocolReadsTheSameBytes() throws IOException {
        node.queue("sqs", String.class).configure(settings -> settings);
        try (var connection = new RawHttp(http.address())) {
            connection.write(
                    "POST /000000000000/sqs?Action=SendMessage&MessageBody=Müller|17 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"
                            .getBytes(UTF_8));
            assertThat(connection.read().status()).isEqualTo(200);
        }
        assertThat(postUnescaped("/queues/sqs/receive", UTF_8)).contains("\"Müller|17\"");
    }
}
