package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.system.harness.HttpConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates messages of every size from 0 bytes to the 1 MiB limit, each determined by its number. */
final class TestPayloads {
    private static final int MAX_BYTES = 1 << 20;
    private static final ObjectMapper JSON = new ObjectMapper();

    private TestPayloads() {}

    /** Returns a message whose size is log-uniform, so small messages are as frequent as large ones. */
    static String of(long number) {
        var random = new Random(number);
        int bytes = random.nextInt(16) == 0
                ? random.nextInt(2) * MAX_BYTES
                : (int) Math.pow(MAX_BYTES, random.nextDouble()) - 1;
        String pattern = "text " + number + " ";
        return pattern.repeat(bytes / pattern.length() + 1).substring(0, bytes);
    }

    /** Returns the message prefixed with its number, so that it is unique. */
    static String unique(long number) {
        String text = "no. " + number + ": " + of(number);
        return text.substring(0, Math.min(MAX_BYTES, text.length()));
    }

    /** Returns the payloads in a receive or browse response. */
    static List<String> in(HttpConnection.Response response) throws IOException {
        var texts = new ArrayList<String>();
        if (response.status() == 200) {
            for (JsonNode message : JSON.readTree(response.body()).path("messages")) {
                texts.add(message.path("payload").asText("no text"));
            }
        }
        return texts;
    }

    /** Abbreviates a message for a violation report. */
    static String brief(String text) {
        return text.length() <= 40 ? "'" + text + "'" : "'" + text.substring(0, 30) + "…' of " + text.length();
    }
}
