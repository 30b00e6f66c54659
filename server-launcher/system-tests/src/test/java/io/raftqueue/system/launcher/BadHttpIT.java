package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.RawHttp;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sends every bad request in bad-input-http.tsv to the real jar, then checks that the node still serves normally. */
@Tag("slow")
class BadHttpIT extends ProcessFixture {
    private static final Pattern REPEATED = Pattern.compile("\\{\\{([^*]+)\\*([0-9]+)}");

    /** One line of the table. */
    record Row(int number, String method, String path, String headers, String body, List<String> status, String part) {}

    /** The status (or {@code closed}) and the full response. */
    record Outcome(String status, String text) {}

    @Test
    void everyRowGetsItsStatusAndExplanation() throws Exception {
        NodeProcess node = processes.startSingleNode();
        String free = Integer.toString(processes.freePort());

        var problems = new ArrayList<String>();
        List<Row> rows = rows();
        for (Row row : rows) {
            Outcome outcome = send(node.http().port(), row, free);
            String part = row.part().replace("{free}", free);
            boolean explained = part.equals("-")
                    || (outcome.text().contains(part)
                            && outcome.text().contains("Content-Type: application/problem+json")
                            && outcome.text().contains("\"type\":\"urn:raftqueue:"));
            if (!row.status().contains(outcome.status()) || !explained) {
                problems.add("row " + row.number() + ": expected " + row.status() + " with '" + part + "' but got "
                        + outcome);
            }
        }

        assertThat(problems).isEmpty();
        assertThat(rows).hasSizeGreaterThanOrEqualTo(60);
        // This must be the first message: none of the rows stored one.
        var sent = node.post("/send", "{\"content\":\"still here\"}");
        assertThat(sent.messageId()).contains("1");
        assertThat(node.get("/recieve").body()).isEqualTo("{\"Data\":{\"content\":\"still here\"}}\n");
        assertThat(node.out()).hasSize(2);
        assertThat(node.warnings()).isEmpty();
    }

    private static Outcome send(int port, Row row, String free) throws IOException {
        byte[] body = row.body().equals("-") ? null : bytes(row.body().replace("{free}", free));
        var request = new ByteArrayOutputStream();
        if (row.method().equals("RAW")) {
            request.write(bytes(row.path()));
        } else {
            String headers = row.headers().equals("-") ? "" : row.headers().replace("|", "\r\n") + "\r\n";
            request.write(bytes(row.method() + " " + row.path().replace("{id}", "node01")
                    + " HTTP/1.1\r\nHost: localhost:" + port + "\r\n" + headers));
            String lower = headers.toLowerCase(Locale.ROOT);
            if (body != null && !lower.contains("content-length:") && !lower.contains("transfer-encoding:")) {
                request.write(bytes("Content-Length: " + body.length + "\r\n"));
            }
            request.write(bytes("\r\n"));
            if (body != null) {
                request.write(body);
            }
        }
        return exchange(port, request.toByteArray(), row.method().equals("HEAD"));
    }

    private static Outcome exchange(int port, byte[] request, boolean headOnly) throws IOException {
        try (var http = new RawHttp(new Socket("localhost", port))) {
            http.socket.setSoTimeout(30_000);
            http.write(request);
            RawHttp.RawResponse response = http.read(headOnly);
            return response == null
                    ? new Outcome("closed", "")
                    : new Outcome(
                            Integer.toString(response.status()),
                            String.join("\r\n", response.head()) + "\r\n\r\n" + response.text());
        } catch (SocketException e) {
            // The server closed the connection while the request was being sent.
            return new Outcome("closed", e.getMessage());
        }
    }

    private static byte[] bytes(String cell) {
        Matcher repeated = REPEATED.matcher(cell);
        String text =
                repeated.replaceAll(m -> Matcher.quoteReplacement(m.group(1).repeat(Integer.parseInt(m.group(2)))));
        var out = new ByteArrayOutputStream(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c != '\\') {
                out.writeBytes(String.valueOf(c).getBytes(StandardCharsets.UTF_8));
                continue;
            }
            char escaped = text.charAt(++i);
            switch (escaped) {
                case 'r' -> out.write('\r');
                case 'n' -> out.write('\n');
                case 'x' -> {
                    out.write(Integer.parseInt(text.substring(i + 1, i + 3), 16));
                    i += 2;
                }
                default -> out.write(escaped);
            }
        }
        return out.toByteArray();
    }

    private static List<Row> rows() throws IOException {
        try (InputStream table = BadHttpIT.class.getResourceAsStream("/bad-input-http.tsv")) {
            var rows = new ArrayList<Row>();
            int number = 0;
            for (String line : new String(table.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                number++;
                if (!line.startsWith("#")) {
                    String[] cells = line.split("\t", -1);
                    rows.add(new Row(
                            number, cells[0], cells[1], cells[2], cells[3], List.of(cells[4].split("\\|")), cells[5]));
                }
            }
            return rows;
        }
    }
}
