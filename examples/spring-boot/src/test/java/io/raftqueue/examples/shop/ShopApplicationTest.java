package io.raftqueue.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Metric;
import io.raftqueue.RaftNode;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.testing.TestDelivery;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.json.JsonMapper;

/** Starts the service once, with a temporary node and an in-memory database. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ShopApplicationTest {
    @AutoClose
    private static ConfigurableApplicationContext service;

    @TempDir
    static Path exports;

    @BeforeAll
    static void start() {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1)); // allows for a busy machine
        service = SpringApplication.run(
                ShopApplication.class,
                "--server.address=localhost",
                "--server.port=0",
                "--shop.exports=" + exports,
                "--raftqueue.temporary=true",
                "--spring.datasource.url=jdbc:h2:mem:shop;MODE=PostgreSQL",
                "--management.endpoint.health.show-components=always");
    }

    private static HttpResponse<String> request(String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(
                URI.create("http://localhost:" + service.getEnvironment().getProperty("local.server.port") + path));
        if (body != null) {
            request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(body));
        }
        return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString());
    }

    private static void order(String id) throws Exception {
        assertThat(request("/orders", "{\"id\":\"" + id + "\",\"cents\":990}").statusCode())
                .isEqualTo(202);
    }

    @Test
    void itIsLiveAndReady() throws Exception {
        assertThat(request("/actuator/health/liveness", null).statusCode()).isEqualTo(200);
        assertThat(request("/actuator/health/readiness", null).statusCode()).isEqualTo(200);
        assertThat(request("/actuator/health", null).body()).contains("\"raftQueue\":{\"status\":\"UP\"}");
    }

    @Test
    void anOrderIsShippedAndBilledOnceAndCounted() throws Exception {
        assertThat(request("/actuator/prometheus", null).body()).contains("raftqueue_ready 1.0");
        order("A-1");
        order("A-1");
        await().untilAsserted(() -> assertThat(
                        request("/actuator/prometheus", null).body().lines())
                .contains(
                        "raftqueue_queue_acknowledged_total{queue=\"shipping\"} 1.0",
                        "raftqueue_queue_acknowledged_total{queue=\"billing\"} 1.0",
                        "raftqueue_queue_sent_total{queue=\"shipping\"} 1.0",
                        "raftqueue_outbox_pending 0.0"));
        assertThat(service.getBean(JdbcTemplate.class).queryForList("SELECT order_id FROM shipments", String.class))
                .containsExactly("A-1");
        assertThat(service.getBean(JdbcTemplate.class).queryForList("SELECT order_id FROM invoices", String.class))
                .containsExactly("A-1");
    }

    @Test
    void aQuoteIsServedByTheIdOfItsJob() throws Exception {
        String id = request("/quotes", "{\"id\":\"A-2\",\"cents\":990}").body();

        await().untilAsserted(
                        () -> assertThat(request("/quotes/" + id, null)
                                        .body()
                                        .replaceAll("\\d{4}-\\d\\d-\\d\\d", "DATE"))
                                .isEqualTo(
                                        "{\"state\":\"done\",\"id\":\"" + id
                                                + "\",\"contentType\":\"application/json\",\"result\":{\"totalCents\":1480,\"validUntil\":\"DATE\"}}"));
        assertThat(request("/quotes/999", null).body()).isEqualTo("{\"state\":\"unknown\",\"id\":\"999\"}");
    }

    @Test
    void anExportCompletesResumesAndIsCancelled() throws Exception {
        service.getBean(JdbcTemplate.class)
                .update("INSERT INTO orders (id, cents) SELECT 'E-' || X, X FROM SYSTEM_RANGE(1, 250)");
        String id = request("/exports", "").body();
        String csv = await().until(
                        () -> request("/exports/" + id + "/orders.csv", null), response -> response.statusCode() == 200)
                .body();
        assertThat(csv.lines()).contains("\"E-1\",1", "\"E-99\",99").doesNotHaveDuplicates();
        assertThat(request("/exports/" + id + "/cancel", "").body()).contains("GONE");

        Exports listener = service.getBean(Exports.class);
        TestDelivery<String> first = TestDelivery.of("orders");
        listener.export(first);
        TestDelivery<String> resumed =
                first.withCheckpoint(first.reportedProgress().get(1));
        listener.export(resumed);
        assertThat(resumed.reportedProgress()).hasSize(1);
        assertThat(exports.resolve("1.csv")).hasContent(csv);

        assertThatThrownBy(() -> listener.export(TestDelivery.of("orders").cancelAfter(1)))
                .isInstanceOf(StaleDeliveryException.class);
        assertThat(exports).isEmptyDirectory();
    }

    @Test
    void metricsHaveTheNamesOfTheServer() {
        service.getBean(QueueTemplate.class).send("later", "a");
        RaftNode node = service.getBean(RaftNode.class);
        await().untilAsserted(() -> {
            List<String> names = new ArrayList<>();
            for (Metric metric : Metric.of(node.status(), node.queues())) {
                String[] label = metric.labels();
                names.add(metric.name() + (label.length == 0 ? "" : "{" + label[0] + "=\"" + label[1] + "\"}"));
            }
            assertThat(names).contains("raftqueue_queue_depth{queue=\"later\"}");
            assertThat(request("/actuator/prometheus", null).body().lines().map(line -> line.replaceFirst(" .*", "")))
                    .containsAll(names);
        });
    }

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Webhook(String orderId, JsonNode body) {}

    @Test
    void payloadsMayUseJackson3() {
        QueueTemplate queues = service.getBean(QueueTemplate.class);
        var webhook = new Webhook("A-1", service.getBean(JsonMapper.class).readTree("{\"amount\":990}"));
        queues.send("webhooks", webhook);
        assertThat(queues.queue("webhooks", String.class).peek().payload())
                .isEqualTo("{\"order_id\":\"A-1\",\"body\":{\"amount\":990}}");
        assertThat(queues.queue("webhooks", Webhook.class).poll()).isEqualTo(webhook);
    }

    record Legacy(com.fasterxml.jackson.databind.JsonNode body) {}

    @Test
    void aJackson2NodeKeepsItsContent() throws Exception {
        QueueTemplate queues = service.getBean(QueueTemplate.class);
        var legacy = new Legacy(new com.fasterxml.jackson.databind.ObjectMapper().readTree("{\"amount\":990}"));
        queues.send("legacy", legacy);
        assertThat(queues.queue("legacy", String.class).peek().payload()).isEqualTo("{\"body\":{\"amount\":990}}");
        assertThat(queues.queue("legacy", Legacy.class).poll()).isEqualTo(legacy);
    }
}
