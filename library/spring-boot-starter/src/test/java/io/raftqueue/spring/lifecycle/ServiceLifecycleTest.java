package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.Prerequisites;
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
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A service that embeds a cluster lives through deployments and faults without an operator. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs SIGTERM")
class ServiceLifecycleTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Invariants invariants = new Invariants();

    @Test
    @Tag("gate")
    void aRollbackAndAStopOfAllInstancesCostNothing() throws Exception {
        run(Layout.FIXED, List.of(Event.ROLLBACK, Event.STOP_ALL), 1);
    }

    @Test
    @Tag("lifecycle")
    void aLongJobLivesThroughTenRollingUpdates() throws Exception {
        run(Layout.FIXED, Collections.nCopies(10, Event.ROLLING_UPDATE), 1);
    }

    @Test
    @Tag("lifecycle")
    void aNodeHealsFromAFullDiskAndFromEveryKindOfDamage() throws Exception {
        run(
                Layout.FIXED,
                List.of(Event.DAMAGED_FILE, Event.FULL_DISK, Event.DAMAGED_FILE, Event.FULL_DISK, Event.DAMAGED_FILE),
                1);
    }

    @Test
    @Tag("lifecycle")
    void aStatefulSetScalesToSixteenAndToZeroAndLosesAMachine() throws Exception {
        run(Layout.STATEFUL_SET, List.of(Event.SCALE_TO_THE_LIMIT, Event.SCALE_TO_ZERO, Event.LOST_MACHINE), 1);
    }

    @ParameterizedTest
    @EnumSource(names = {"ROLLING_REPLACEMENT", "BLUE_BESIDE_GREEN"})
    @Tag("lifecycle")
    void tenDeploymentsUseNewNamesAndDisks(Event deployment) throws Exception {
        run(Layout.NEW_NAMES, Collections.nCopies(10, deployment), 1);
    }

    static LongStream seeds() {
        long first = Long.getLong("lifecycle.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("lifecycle.seeds", 2));
    }

    @ParameterizedTest(name = "-Dlifecycle.seed={0}")
    @MethodSource("seeds")
    @Tag("lifecycle")
    void anySequenceOfEventsKeepsThePromises(long seed) throws Exception {
        var random = new SplittableRandom(seed);
        Layout layout = Layout.values()[Math.floorMod(seed, Layout.values().length)];
        List<Event> possible = Stream.of(Event.values())
                .filter(event -> event.occursIn(layout))
                .toList();
        run(layout, random.ints(10, 0, possible.size()).mapToObj(possible::get).toList(), random.nextLong());
    }

    /** Repeats one sequence, such as {@code -Dlifecycle.events=NEW_NAMES,KILL,BLUE_BESIDE_GREEN}. */
    @Test
    @Tag("lifecycle")
    @EnabledIfSystemProperty(named = "lifecycle.events", matches = ".+")
    void theGivenSequenceKeepsThePromises() throws Exception {
        String[] words = System.getProperty("lifecycle.events").split(",", -1);
        run(
                Layout.valueOf(words[0]),
                Stream.of(words).skip(1).map(Event::valueOf).toList(),
                Long.getLong("lifecycle.seed", 1));
    }

    private void run(Layout layout, List<Event> events, long seed) throws Exception {
        var random = new Random(seed);
        Prerequisites.require(layout != Layout.NEW_NAMES || OS.LINUX.isCurrentOs(), "several loopback addresses");
        String run = layout + " " + events + " in " + directory;
        try (var platform = new Platform(directory, layout, events, invariants)) {
            platform.install(Version.BLUE);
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
        System.out.println(layout + " " + events + ": " + invariants);
        assertThat(invariants.violations()).as(run).isEmpty();
        if (Boolean.getBoolean("queue.strict")) {
            assertThat(invariants.slowestResumption()).isLessThan(Duration.ofSeconds(5));
            assertThat(invariants.slowestReplacement()).isLessThan(Duration.ofSeconds(90));
        }
    }

    private static void settle(Platform platform) {
        platform.instances().forEach(Instance::awaitReady);
        platform.awaitFullRedundancy();
        platform.awaitSettings(platform.instances().get(0).version());
        platform.awaitTraffic(Traffic.INTERVAL);
    }
}
