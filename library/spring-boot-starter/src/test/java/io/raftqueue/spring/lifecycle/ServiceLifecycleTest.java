package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.spring.lifecycle.Platform.Instance;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A service that embeds a cluster lives through deployments and faults without an operator. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs SIGTERM")
class ServiceLifecycleTest {
    /** Longer than any wait of the test, so no job may depend on its expiry. */
    private static final Duration LONG_LEASE = Duration.ofMinutes(5);

    /** For runs with kills, after which leases must expire. */
    private static final Duration SHORT_LEASE = Duration.ofSeconds(20);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Invariants invariants = new Invariants();

    @Test
    @Tag("gate")
    void aRollbackAndAStopOfAllInstancesCostNothing() throws Exception {
        run(List.of(Event.ROLLBACK, Event.STOP_ALL), 1);
    }

    @Test
    @Tag("campaign")
    void aLongJobLivesThroughTenRollingUpdates() throws Exception {
        run(Collections.nCopies(10, Event.ROLLING_UPDATE), 1);
    }

    static LongStream seeds() {
        long first = Long.getLong("lifecycle.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("lifecycle.seeds", 2));
    }

    @ParameterizedTest(name = "-Dlifecycle.seed={0}")
    @MethodSource("seeds")
    @Tag("campaign")
    void anySequenceOfEventsKeepsThePromises(long seed) throws Exception {
        var random = new SplittableRandom(seed);
        Event[] all = Event.values();
        run(Stream.generate(() -> all[random.nextInt(all.length)]).limit(10).toList(), random.nextLong());
    }

    private void run(List<Event> events, long seed) throws Exception {
        var random = new Random(seed);
        Duration lease = events.stream().anyMatch(Event::isFault) ? SHORT_LEASE : LONG_LEASE;
        String run = events + " in " + directory;
        try (var platform = new Platform(directory, lease, invariants)) {
            platform.startAll(Version.BLUE);
            settle(platform);
            for (Event event : events) {
                List<Instance> order = new ArrayList<>(platform.instances());
                Collections.shuffle(order, random);
                platform.announce(event);
                event.run(platform, order, order.get(0).version(), random);
                settle(platform);
            }
            platform.finish();
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(run + " got stuck after the violations " + invariants.violations(), e);
        }
        System.out.println(events + ": " + invariants);
        assertThat(invariants.violations()).as(run).isEmpty();
        if (Boolean.getBoolean("queue.strict")) {
            assertThat(invariants.slowestResumption()).isLessThan(Duration.ofSeconds(5));
        }
    }

    private static void settle(Platform platform) {
        platform.instances().forEach(Instance::awaitReady);
        platform.awaitFullRedundancy();
        platform.awaitSettings(platform.instances().get(0).version());
        platform.awaitTraffic(Traffic.INTERVAL);
    }
}
