package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.simulation.Resources;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Streams a backup that is larger than the socket buffers between server and client. */
class BackupRouteTest {
    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final HttpAdapter http = resources.add(serve(node).start());

    HttpAdapterBuilder serve(RaftNode node) {
        return HttpAdapter.builder(node).address("localhost:0");
    }

    private void send(int count) throws InterruptedException {
        node.awaitReady(Duration.ofSeconds(30));
        RaftQueue<byte[]> queue = node.queue("orders", PayloadCodec.bytes());
        for (int i = 0; i < count; i++) {
            queue.send(new byte[1 << 20]);
        }
    }

    private HttpResponse<InputStream> get() throws IOException, InterruptedException {
        String scheme = Https.isAt(http.address()) ? "https://" : "http://";
        return HttpClient.newBuilder()
                .sslContext(Https.client())
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(scheme + http.address() + "/backup"))
                                .build(),
                        BodyHandlers.ofInputStream());
    }

    @Test
    void completeBackupIsStreamed() throws Exception {
        send(5);
        HttpResponse<InputStream> response = get();
        assertThat(response.statusCode()).isEqualTo(200);
        byte[] streamed = response.body().readAllBytes();
        BackupReader.Content content = BackupReader.check(new ByteArrayInputStream(streamed));
        assertThat(content.bodies()).isEqualTo(5);
        assertThat(content.origin().clock()).isNotNull();
        assertThat(content.bytes()).isEqualTo(streamed.length).isGreaterThan(5 << 20);
    }

    @Test
    void secondBackupIsRejectedUntilFirstClientDisconnects() throws Exception {
        send(8);
        try (InputStream slow = get().body()) {
            assertThat(slow.read()).isPositive();
            assertThat(get().statusCode()).isEqualTo(429);
        }
        Awaitility.await().until(() -> get().statusCode() == 200);
    }

    @Test
    void shutdownTruncatesBackup() throws Exception {
        send(8);
        InputStream slow = get().body();
        assertThat(slow.read()).isPositive();
        http.close();
        assertThatThrownBy(slow::readAllBytes).isInstanceOf(IOException.class);
    }
}
