package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code GET /metrics} with {@code Accept-Encoding}. */
class CompressedMetricsTest extends ServedNodeFixture {
    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    @Test
    void wholeAndStreamedMetricsAreCompressedOnRequest() throws Exception {
        for (int queues : new int[] {1, 300}) {
            IntStream.range(0, queues)
                    .mapToObj(i -> node.queue("q" + i, String.class).sendAsync("a"))
                    .toList()
                    .forEach(CompletableFuture::join);

            HttpResponse<byte[]> plain = scrape("br, gzip;q=0.0");
            HttpResponse<byte[]> compressed = scrape("br, GZIP; q=0.5");

            assertThat(plain.headers().firstValue("Content-Encoding")).isEmpty();
            assertThat(compressed.headers().firstValue("Content-Encoding")).hasValue("gzip");
            assertThat(compressed.body().length).isLessThan(plain.body().length / 3);
            assertThat(queueSeries(new GZIPInputStream(new ByteArrayInputStream(compressed.body())).readAllBytes()))
                    .hasSizeGreaterThan(queues)
                    .isEqualTo(queueSeries(plain.body()));
        }
    }

    private HttpResponse<byte[]> scrape(String encodings) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://" + http.address() + "/metrics"))
                .header("Accept-Encoding", encodings);
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    private static List<String> queueSeries(byte[] text) {
        return new String(text, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith("raftqueue_queue_"))
                .map(line -> line.substring(0, line.lastIndexOf(' ')))
                .toList();
    }
}
