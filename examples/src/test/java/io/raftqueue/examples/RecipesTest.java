package io.raftqueue.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs each recipe under the crash that the manual says it survives. {@link ExamplesTest} has the outbox. */
@Tag("slow")
class RecipesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void dailyScheduleFollowsDaylightSavingTime() {
        UnaryOperator<Instant> schedule = NightlyJob.daily(LocalTime.of(2, 30), ZoneId.of("Europe/Berlin"));

        Instant skipped = schedule.apply(Instant.parse("2027-03-27T01:30:00Z"));

        assertThat(skipped).isEqualTo("2027-03-28T01:30:00Z"); // 03:30, because there is no 02:30
        assertThat(schedule.apply(skipped)).isEqualTo("2027-03-29T00:30:00Z");
    }

    @Test
    void nightlyJobRunsOnceAndIsRepeatedOnlyIfItsInstanceDies() throws Exception {
        UnaryOperator<Instant> everySecond = after -> Instant.ofEpochSecond(after.getEpochSecond() + 1);
        var victim = new CompletableFuture<Integer>();
        var interrupted = new CompletableFuture<Instant>();
        var killed = new CountDownLatch(1);
        List<Instant> finished = new CopyOnWriteArrayList<>();
        try (TestCluster cluster = TestCluster.start(3)) {
            cluster.node(1)
                    .queue("nightly", PayloadCodec.string())
                    .configure(settings -> settings.lease(Duration.ofSeconds(5)));
            for (int number = 1; number <= 3; number++) {
                int instance = number;
                NightlyJob.start(cluster.node(instance), everySecond, due -> {
                    if (victim.complete(instance)) {
                        interrupted.complete(due);
                        awaitUninterruptibly(killed);
                    } else {
                        finished.add(due);
                    }
                });
            }
            cluster.kill(victim.get(60, TimeUnit.SECONDS));
            killed.countDown();

            Instant lost = interrupted.get(60, TimeUnit.SECONDS);
            await().atMost(PATIENCE).until(() -> finished.contains(lost) && finished.size() >= 3);
            assertThat(List.copyOf(finished)).doesNotHaveDuplicates();
        }
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        await().atMost(PATIENCE).until(() -> latch.getCount() == 0);
    }

    @Test
    void requestGetsOneReplyAlthoughItsServerDies() throws Exception {
        var started = new CountDownLatch(1);
        var killed = new CountDownLatch(1);
        try (TestCluster cluster = TestCluster.start(3)) {
            RaftQueue<String> requests = cluster.node(1).queue("requests", PayloadCodec.string());
            requests.changeSettings(Map.of("keepOutcomes", "1h", "lease", "2s"));
            cluster.node(2).queue("requests", PayloadCodec.string()).subscribe(1, request -> {
                started.countDown();
                awaitUninterruptibly(killed);
                request.setResult("from the dead server");
            });
            CompletableFuture<MessageOutcome> reply = requests.outcomeAsync(requests.send("ping"), PATIENCE);
            assertThat(started.await(60, TimeUnit.SECONDS)).isTrue();
            cluster.kill(2);
            killed.countDown();
            cluster.node(3)
                    .queue("requests", PayloadCodec.string())
                    .subscribe(1, request -> request.setResult(request.payload() + " answered"));

            assertThat(reply.get().result(String.class)).isEqualTo("ping answered");
        }
    }

    @Test
    void aTopicReachesEverySubscriberOnceAlthoughThePublisherDies() throws Exception {
        List<String> subscribers = List.of("billing", "shipping", "search");
        List<String> events =
                IntStream.range(0, 400).mapToObj(i -> "event-" + i).toList();
        try (TestCluster cluster = TestCluster.start(3)) {
            int leader = cluster.leader();
            RaftNode publisher = cluster.node(leader);
            RaftNode survivor = cluster.node(leader % 3 + 1);
            subscribers.forEach(
                    name -> publisher.queue("events", PayloadCodec.string()).addSubscription(Subscription.of(name)));
            var underWay = new CountDownLatch(50);
            CompletableFuture<Void> publishing = CompletableFuture.runAsync(() -> {
                for (int i = 0; true; i++) { // repeats the events until its node is gone
                    String event = events.get(i % events.size());
                    publish(publisher, event);
                    underWay.countDown();
                }
            });
            assertThat(underWay.await(60, TimeUnit.SECONDS)).isTrue();
            cluster.kill(leader);
            assertThat(publishing)
                    .failsWithin(PATIENCE)
                    .withThrowableThat()
                    .withCauseInstanceOf(RaftQueueException.class);
            survivor.awaitReady(PATIENCE);

            List<Long> sizes = new ArrayList<>();
            subscribers.forEach(name ->
                    sizes.add(survivor.queue(name, PayloadCodec.string()).size()));
            assertThat(sizes).as("all or none").containsOnly(sizes.get(0));

            events.forEach(event -> publish(survivor, event));
            for (String name : subscribers) {
                assertThat(survivor.queue(name, PayloadCodec.string()).browse(1_000))
                        .extracting(Message::payload)
                        .isEqualTo(events);
            }
        }
    }

    private static void publish(RaftNode node, String event) {
        node.queue("events", PayloadCodec.string())
                .send(event, SendOptions.none().key(event));
    }
}
