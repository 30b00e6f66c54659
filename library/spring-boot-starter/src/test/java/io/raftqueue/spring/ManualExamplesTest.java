package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.pages.Page;
import io.raftqueue.testing.TestClock;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;

/** Runs the manual's examples that the example shop lacks. JavaSnippetsTest checks that the pages quote them exactly. */
class ManualExamplesTest extends StarterFixture {
    static class WebUi {
        @Bean
        HttpAdapter queueHttp(RaftNode node, @Value("${queue.http:localhost:3000}") String address) {
            return HttpAdapter.builder(node).address(address).start();
        }
    }

    public static class Billing {
        private final QueueTemplate queues;

        Billing(QueueTemplate queues) {
            this.queues = queues;
        }

        @QueueScheduled(value = "invoices", cron = "0 30 2 * * *", zone = "Europe/Berlin")
        public void bill(Instant tick) {
            queues.send("mails", "The invoices up to " + tick + " are ready");
        }
    }

    @Test
    void anAdapterBeanServesTheWebUiAndTheApplicationsQueues() throws Exception {
        var application = applications.start(WebUi.class, Applications.TEMPORARY, "queue.http=localhost:0");
        application.getBean(QueueTemplate.class).send("mails", "hello");

        String server = "http://" + application.getBean(HttpAdapter.class).address();
        assertThat(get(server + "/page")).contains("<html");
        assertThat(get(server + "/queues/mails/messages")).contains("hello");
    }

    /** Returns the lines of the page's {@code properties} block that contains this text. */
    static List<String> properties(String page, String text) throws IOException {
        return Page.of(page).blocks("properties").stream()
                .map(Page.Block::text)
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow()
                .lines()
                .toList();
    }

    private static String get(String url) throws Exception {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void theNightlyJobRuns() {
        var application = applications.start(Billing.class, Applications.TEMPORARY);
        var mails = application.getBean(QueueTemplate.class).queue("mails", String.class);

        await().untilAsserted(() -> {
            TestClock.of(application.getBean(RaftNode.class)).advance(Duration.ofDays(1));
            assertThat(mails.poll()).startsWith("The invoices up to ");
        });
    }
}
