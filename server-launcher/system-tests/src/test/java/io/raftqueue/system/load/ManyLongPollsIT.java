package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that long-polling HTTP consumers need no threads: many wait at one follower, then each gets a message or an outcome. Use
 * {@code -Dcrowd=10000} for a large run.
 */
@Tag("campaign")
@Timeout(240)
class ManyLongPollsIT extends ThreeNodeFixture {
    private static final int CLIENTS = Integer.getInteger("crowd", 1_500);
    private static final int MAX_THREADS = 64;
    private static final int CONNECT_BATCH = 200;
    private static final Pattern ID = Pattern.compile("\"id\":\"([0-9]+)\"");

    private final TreeSet<Long> received = new TreeSet<>();
    private int responses;

    /** One client and the part of its response read so far. */
    private static final class Client {
        final ByteBuffer read = ByteBuffer.allocate(1_024);
    }

    @Test
    void eachWaitingClientGetsOneMessage() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        int follower = (leader + 1) % 3;
        try (Selector selector = Selector.open();
                HttpConnection sender = new HttpConnection(cluster.httpAddress((leader + 2) % 3))) {
            assertThat(sender.exchange("PUT", "/queues/orders", "{\"lease\":\"1h\"}", 10_000)
                            .status())
                    .isEqualTo(201);
            String address = cluster.httpAddress(follower);
            for (int started = 0; started < CLIENTS; started += CONNECT_BATCH) {
                for (int i = 0; i < CONNECT_BATCH && started + i < CLIENTS; i++) {
                    startLongPoll(selector, address, "POST /queues/orders/lease");
                }
                assertThat(sender.exchange("GET", "/queues", "", 30_000).status())
                        .isEqualTo(200); // other requests are still served
            }
            long threads = threads(cluster.node(follower).pid());
            System.out.printf("%d clients wait at a follower with %d threads%n", CLIENTS, threads);
            assertThat(threads).isLessThanOrEqualTo(MAX_THREADS);

            long baseline = p99OfOtherSends("quiet", sender, selector);
            long underLoad = p99OfOtherSends("orders", sender, selector);
            System.out.printf(
                    "p99 of other sends: %d µs, and %d µs while the waiting clients are served%n", baseline, underLoad);
            while (responses < CLIENTS) {
                readResponses(selector, 1_000);
            }
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
        }
        assertThat(received).as("each message once").hasSize(CLIENTS);
    }

    @Test
    void eachWaitingCallerGetsItsOutcome() throws Exception {
        cluster.startAll();
        int follower = (cluster.leader() + 1) % 3;
        try (Selector selector = Selector.open();
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(cluster.httpAddress(follower))
                        .open()) {
            RaftQueue<String> jobs = client.queue("jobs", PayloadCodec.string());
            jobs.changeSettings(Map.of("keepOutcomes", "1h"));
            List<Long> ids = jobs.sendAll(Collections.nCopies(CLIENTS, "job"));
            for (int i = 0; i < CLIENTS; i++) {
                startLongPoll(
                        selector,
                        cluster.httpAddress(follower),
                        "GET /queues/jobs/messages/" + ids.get(i) + "/outcome");
                if (i % CONNECT_BATCH == 0) {
                    assertThat(jobs.size()).isEqualTo(CLIENTS); // other requests are still served
                }
            }
            assertThat(threads(cluster.node(follower).pid())).isLessThanOrEqualTo(MAX_THREADS);

            jobs.subscribe(8, job -> job.setResult(List.of(job.id())));
            while (responses < CLIENTS) {
                readResponses(selector, 1_000);
            }
            assertThat(received).isEqualTo(new TreeSet<>(ids));
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
        }
    }

    /**
     * Sends one message per waiting client to the queue. After every tenth, times a send to a separate queue; returns
     * the p99.
     */
    private long p99OfOtherSends(String queue, HttpConnection sender, Selector selector) throws IOException {
        long[] micros = new long[CLIENTS / 10];
        for (int sent = 0; sent < CLIENTS; sent++) {
            send(sender, queue);
            readResponses(selector, 0);
            if (sent % 10 == 9) {
                long begin = System.nanoTime();
                send(sender, "others");
                micros[sent / 10] = (System.nanoTime() - begin) / 1_000;
            }
        }
        Arrays.sort(micros);
        return micros[micros.length * 99 / 100];
    }

    private static void send(HttpConnection sender, String queue) throws IOException {
        assertThat(sender.exchange("POST", "/queues/" + queue + "/messages", "{}", 30_000)
                        .status())
                .isEqualTo(201);
    }

    private static void startLongPoll(Selector selector, String address, String request) throws IOException {
        int colon = address.lastIndexOf(':');
        SocketChannel channel = SocketChannel.open(
                new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))));
        channel.write(
                ByteBuffer.wrap((request + "?wait=4m HTTP/1.1\r\nHost: " + address + "\r\nContent-Length: 0\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII)));
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, new Client());
    }

    private void readResponses(Selector selector, long millis) throws IOException {
        if (millis == 0) {
            selector.selectNow();
        } else {
            selector.select(millis);
        }
        for (SelectionKey key : selector.selectedKeys()) {
            ByteBuffer read = ((Client) key.attachment()).read;
            int count = ((SocketChannel) key.channel()).read(read);
            String text = new String(read.array(), read.arrayOffset(), read.position(), StandardCharsets.US_ASCII);
            assertThat(count).as("truncated response: %s", text).isNotNegative();
            if (text.endsWith("]}\n")) {
                assertThat(text).startsWith("HTTP/1.1 200");
                Matcher id = ID.matcher(text);
                assertThat(id.find()).isTrue();
                received.add(Long.parseLong(id.group(1)));
                responses++;
                key.interestOps(0);
            }
        }
        selector.selectedKeys().clear();
    }

    private static long threads(long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith("Threads:"))
                .mapToLong(line -> Long.parseLong(line.substring(8).trim()))
                .findFirst()
                .orElseThrow();
    }
}
