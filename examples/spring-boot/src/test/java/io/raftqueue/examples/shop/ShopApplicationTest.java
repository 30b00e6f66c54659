package io.raftqueue.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Handler;
import io.raftqueue.Metric;
import io.raftqueue.NodeDirectory;
import io.raftqueue.NodeListener;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;

/** Starts the service once, as a user would. One full instance is enough, so the other member is a plain node. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ShopApplicationTest {
    @TempDir
    static Path directory;

    private static RaftNode other;
    private static ConfigurableApplicationContext service;

    /** Ships as the service does, but blocks on the order "slow" until the test releases it. */
    @Configuration(proxyBeanMethods = false)
    static class SlowShipping {
        final CountDownLatch begun = new CountDownLatch(1);
        final CountDownLatch mayEnd = new CountDownLatch(1);
        volatile boolean ended;

        @Bean
        @Primary
        Handler<io.raftqueue.examples.shop.Order> slow(Shipping shipping) {
            return delivery -> {
                if (delivery.payload().id().equals("slow")) {
                    begun.countDown();
                    mayEnd.await();
                }
                shipping.handle(delivery);
                ended = true;
            };
        }
    }

    @BeforeAll
    static void start() {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1)); // allows for a busy machine
        String members = "node01=localhost:%d,node02=localhost:%d".formatted(FreePorts.one(), FreePorts.one());
        var authority = new TestAuthority("shop");
        Path own = authority.member("node01").writeTo(directory.resolve("node01.pem"));
        other = RaftNode.builder()
                .id("node02")
                .members(members.split(","))
                .directory(directory.resolve("node02"))
                .tls(Tls.pem(authority.member("node02").writeTo(directory.resolve("node02.pem"))))
                .start();
        String bundle = "--spring.ssl.bundle.pem.queue.";
        service = new SpringApplicationBuilder(ShopApplication.class, SlowShipping.class)
                .run(
                        "--server.port=0",
                        "--queue.members=" + members,
                        "--queue.directory=" + directory.resolve("node01"),
                        "--queue.ssl-bundle=queue",
                        bundle + "keystore.certificate=file:" + own,
                        bundle + "keystore.private-key=file:" + own,
                        bundle + "truststore.certificate=file:" + own);
    }

    @AfterAll
    static void stop() {
        service.close();
        other.close();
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
    @Order(1)
    void itIsReadyWhenTheNodeIs() {
        await().untilAsserted(() -> assertThat(request("/actuator/health/readiness", null))
                .satisfies(answer -> assertThat(answer.body()).contains("\"UP\""))
                .satisfies(answer -> assertThat(answer.statusCode()).isEqualTo(200)));
    }

    @Test
    @Order(2)
    void anOrderIsShippedOnceAndCounted() throws Exception {
        assertThat(request("/actuator/prometheus", null).body()).contains("raftqueue_ready 1.0");
        order("A-1");
        order("A-1");
        await().untilAsserted(() -> assertThat(
                        request("/actuator/prometheus", null).body().lines())
                .contains(
                        "raftqueue_queue_acknowledged_total{queue=\"orders\"} 1.0",
                        "raftqueue_queue_sent_total{queue=\"orders\"} 1.0",
                        "raftqueue_member_reachable{member=\"node02\"} 1.0"));
    }

    @Test
    @Order(3)
    void metricsHaveTheNamesOfTheServer() throws Exception {
        other.queue("later", PayloadCodec.string()).send("a");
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

    @Test
    @Order(4)
    void itIsStartedAgainWhenTheNodeHasFailed() throws Exception {
        assertThat(request("/actuator/health/liveness", null).statusCode()).isEqualTo(200);
        service.getBean(NodeListener.class).failed(new IOException("the disk is broken"));
        assertThat(request("/actuator/health/liveness", null).statusCode()).isEqualTo(503);
    }

    @Test
    @Order(5)
    void whatIsBeingShippedIsFinishedBeforeItStops() throws Exception {
        SlowShipping shipping = service.getBean(SlowShipping.class);
        order("slow");
        shipping.begun.await();
        shipping.ended = false;
        var stopped = CompletableFuture.runAsync(service::close);
        await().until(() -> !service.isRunning());
        assertThat(stopped).isNotDone();
        shipping.mayEnd.countDown();
        stopped.get(30, TimeUnit.SECONDS);

        assertThat(shipping.ended).isTrue();
        List<Object> left = new ArrayList<>();
        assertThat(NodeDirectory.at(directory.resolve("node01")).messages("orders"::equals, left::add))
                .isEmpty();
        assertThat(left).isEmpty();
    }
}
