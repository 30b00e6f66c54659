package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.SettingKey;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Progress during an upgrade, and at {@code maxRun}. */
class JobProgressTest extends SingleNodeTestBase {
    private final ManualClock clock = (ManualClock) fixture.owner().backend.clock();

    JobProgressTest() {
        super(new SingleNodeFixture(AccessMode.MEMBER, new ManualClock(), 1 << 20, 1_000));
    }

    @Test
    void progressThatAnOlderMemberCannotStoreIsLoggedAndWrittenAfterItsUpgrade() throws Exception {
        replica.formatLevel(CommandCodec.LEVEL_9);
        long id = queue.send("export");
        clock.skip(Duration.ofHours(1));
        Delivery<String> job = queue.lease();
        assertThat(job.leaseRemaining()).hasSeconds(30);

        try (var log = new LoggedLines(ProgressWriters.class)) {
            job.progress(1);
            assertThat(log.drain()).singleElement().asString().contains("WARN", "has progress (0.6.0)");
        }
        replica.formatLevel(CommandCodec.LEVEL);
        clock.advance(Duration.ofSeconds(1));

        await().untilAsserted(
                        () -> assertThat(queue.progress(id, Integer.class)).isEqualTo(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theWarningAtMaxRunSaysToRaiseItIfTheProgressWasAdvancing(boolean advancing) throws Exception {
        queue.set(SettingKey.LEASE.to(Duration.ofHours(1)));
        queue.send("export");
        var reported = new Semaphore(0);
        var proceed = new Semaphore(0);
        queue.subscribe(WorkerOptions.of(1).maxRun(Duration.ofSeconds(10)), job -> {
            for (int page : new int[] {1, advancing ? 2 : 1}) {
                job.progress(page);
                reported.release();
                proceed.acquire();
            }
        });
        reported.acquire();
        clock.advance(Duration.ofSeconds(8));
        proceed.release();
        reported.acquire();

        try (var log = new LoggedLines("io.raftqueue.internal.node.worker.HandlingWorker")) {
            clock.skip(Duration.ofSeconds(3));
            fixture.node.onTimeSkipped();
            String warning =
                    await().until(log::drain, lines -> !lines.isEmpty()).get(0);
            assertThat(warning).contains("is still being handled after 10s (maxRun)");
            assertThat(warning.contains("raise maxRun")).isEqualTo(advancing);
        } finally {
            proceed.release();
        }
    }
}
