package io.raftqueue.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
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
}
