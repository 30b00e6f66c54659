package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.RawHttp;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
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

    private final List<RawHttp> polls = new ArrayList<>();

    @Test
    void eachWaitingClientGetsOneMessage() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        int follower = (leader + 1) % 3;
        try (HttpConnection sender = new HttpConnection(cluster.httpAddress((leader + 2) % 3))) {
            assertThat(sender.exchange("PUT", "/queues/orders", "{\"lease\":\"1h\"}", 10_000)
                            .status())
                    .isEqualTo(201);

            for (int started = 0; started < CLIENTS; started += CONNECT_BATCH) {
                for (int i = 0; i < CONNECT_BATCH && started + i < CLIENTS; i++) {
                    startLongPoll(follower, "POST", "/queues/orders/lease");
                }
                assertThat(sender.exchange("GET", "/queues", "", 30_000).status())
                        .isEqualTo(200); // other requests are still served
            }
            long threads = cluster.node(follower).procStatus("Threads");
            System.out.printf("%d clients wait at a follower with %d threads%n", CLIENTS, threads);
            assertThat(threads).isLessThanOrEqualTo(MAX_THREADS);

            for (int sent = 1; sent <= CLIENTS; sent++) {
                send(sender, "orders");
                if (sent % 10 == 0) {
                    send(sender, "others"); // other queues are served meanwhile
                }
            }
        }
        assertThat(receivedIds()).as("each message once").hasSize(CLIENTS);
    }

    @Test
    void eachWaitingCallerGetsItsOutcome() throws Exception {
        cluster.startAll();
        int follower = (cluster.leader() + 1) % 3;
        try (RaftQueueClient client =
                RaftQueueClient.builder().to(cluster.httpAddress(follower)).open()) {
            RaftQueue<String> jobs = client.queue("jobs", PayloadCodec.string());
            jobs.changeSettings(Map.of("keepOutcomes", "1h"));
            List<Long> ids = jobs.sendAll(Collections.nCopies(CLIENTS, "job"));
            for (int i = 0; i < CLIENTS; i++) {
                startLongPoll(follower, "GET", "/queues/jobs/messages/" + ids.get(i) + "/outcome");
                if (i % CONNECT_BATCH == 0) {
                    assertThat(jobs.size()).isEqualTo(CLIENTS); // other requests are still served
                }
            }
            assertThat(cluster.node(follower).procStatus("Threads")).isLessThanOrEqualTo(MAX_THREADS);

            jobs.subscribe(8, job -> job.setResult(List.of(job.id())));

            assertThat(receivedIds()).isEqualTo(new TreeSet<>(ids));
        }
    }

    private static void send(HttpConnection sender, String queue) throws IOException {
        assertThat(sender.exchange("POST", "/queues/" + queue + "/messages", "{}", 30_000)
                        .status())
                .isEqualTo(201);
    }

    private void startLongPoll(int node, String method, String path) throws IOException {
        var poll = new RawHttp(new Socket("localhost", cluster.node(node).http().port()));
        processes.register(poll::close);
        polls.add(poll);
        poll.write(method + " " + path + "?wait=4m HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n");
    }

    /** Waits for all responses, and returns the ids of their messages. */
    private Set<Long> receivedIds() throws Exception {
        Set<Long> ids = new TreeSet<>();
        for (RawHttp poll : polls) {
            RawHttp.RawResponse response = poll.read();
            RawHttp.assertStatus(200, response);
            assertThat(response.text()).endsWith("]}\n");
            ids.add(Long.valueOf(ID.matcher(response.text())
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group(1)));
        }
        return ids;
    }
}
