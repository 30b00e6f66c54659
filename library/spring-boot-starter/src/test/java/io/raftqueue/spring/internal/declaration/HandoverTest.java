package io.raftqueue.spring.internal.declaration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageState;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.access.Token;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.simulation.Threads;
import io.raftqueue.spring.ReleasedStarterTest;
import io.raftqueue.spring.StarterFixture;
import io.raftqueue.testing.TestClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.support.GenericApplicationContext;

/** Values go back only when the last running instance that declares them stops. The tests make the comparisons, and move the clock. */
class HandoverTest extends StarterFixture {
    private record Version(String filter, String lease, boolean dropWhenFull) {
        Version(String filter, String lease) {
            this(filter, lease, false);
        }
    }

    private static final Version BLUE = new Version("type=paid", "5m");
    private static final Version GREEN = new Version("type=paid,shipped", "7m");
    private static final Version REFUNDING = new Version("type=paid,refunded", "5m");
    private static final Duration CLAIM_TIME = Duration.ofSeconds(16);

    private final RaftNode node = temporaryNode();
    private final List<QueueConfigurer> running = new ArrayList<>();
    private QueueProvider provider = node;

    @AfterEach
    void stopAll() {
        running.forEach(QueueConfigurer::destroy);
    }

    private QueueConfigurer beginStart(Version version) {
        var instance = new QueueConfigurer(provider, Map.of("billing", Map.of("lease", version.lease)));
        var context = new GenericApplicationContext();
        instance.setApplicationContext(context);
        instance.ensureApplied("billing");
        var subscription =
                Subscription.of("billing").filter(List.of(version.filter)).dropWhenFull(version.dropWhenFull);
        instance.subscribe(
                List.of(new ListenerSubscription("Billing.bill", "orders", subscription)), Duration.ofMinutes(1));
        instance.onApplicationEvent(new ContextRefreshedEvent(context));
        return instance;
    }

    private QueueConfigurer start(Version version) {
        QueueConfigurer instance = beginStart(version);
        instance.onReady();
        running.add(instance);
        return instance;
    }

    private void stop(QueueConfigurer instance) {
        running.remove(instance);
        instance.destroy();
    }

    private void kill(QueueConfigurer instance) {
        running.remove(instance);
        instance.stopComparing();
    }

    /** The oldest instance, which declares the other values, compares first. */
    private void compareAcrossTheClaimTime() {
        running.forEach(QueueConfigurer::compare);
        TestClock.of(node).advance(CLAIM_TIME);
        running.forEach(QueueConfigurer::compare);
    }

    private RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    private void assertApplied(Version version) {
        Subscription actual = subscription();
        assertThat(new Version(
                        actual.filter().get(0), queue("billing").settings().get("lease"), actual.dropWhenFull()))
                .isEqualTo(version);
    }

    /** An instance's own thread may have taken a note, and be about to apply its value. */
    private void awaitApplied(Version version) {
        await().untilAsserted(() -> {
            compareAcrossTheClaimTime();
            assertApplied(version);
        });
    }

    @Test
    void aScaleDownChangesNothingUntilTheLastSiblingStops() {
        start(BLUE);
        List<QueueConfigurer> green = List.of(start(GREEN), start(GREEN), start(GREEN));
        for (QueueConfigurer instance : green) {
            assertApplied(GREEN);
            stop(instance);
            compareAcrossTheClaimTime();
        }
        awaitApplied(BLUE);
    }

    @Test
    void aDeclaredDefaultReturnsWhenTheCanaryStops() {
        var stable = new Version(BLUE.filter, QueueSetting.named("lease").defaultText());
        var canary = new Version(BLUE.filter, GREEN.lease);
        start(stable);
        QueueConfigurer instance = start(canary);
        assertApplied(canary);

        stop(instance);

        awaitApplied(stable);
    }

    @Test
    @Tag("gate")
    void theRoleSendSuffices(@TempDir Path directory) throws Exception {
        String token = "rq_" + "s".repeat(43);
        String entry = "shop sha256:" + Token.hash(token);
        Path access = Files.write(
                directory.resolve("access"),
                List.of(entry + " admin billing", entry + " receive orders", entry + " send billing.handover"));
        HttpAdapter http = applications.closeLater(Loopback.serve(node, access));
        provider = applications.closeLater(Loopback.connect(http, token));

        aScaleDownChangesNothingUntilTheLastSiblingStops();
    }

    private Subscription subscription() {
        return queue("orders").subscriptions().get(0).subscription();
    }

    private List<String> filter() {
        return subscription().filter();
    }

    @ParameterizedTest(name = "{0} instances")
    @ValueSource(ints = {1, 2})
    void theRemainingVersionMissesNoEventDuringTheClaimTime(int instances) {
        start(REFUNDING);
        List<QueueConfigurer> green =
                Stream.generate(() -> start(GREEN)).limit(instances).toList();
        for (QueueConfigurer instance : green) {
            compareAcrossTheClaimTime();
            awaitApplied(GREEN);
            stop(instance);
            assertThat(filter()).containsExactly("type=paid,refunded,shipped");
        }
        awaitApplied(REFUNDING);
    }

    @Test
    void aFilterIsNotWidenedForAVersionThatHasStopped() {
        QueueConfigurer old = start(REFUNDING);
        QueueConfigurer first = start(GREEN);
        start(GREEN);
        old.compare();
        stop(old);
        TestClock.of(node).advance(Duration.ofMinutes(1));
        compareAcrossTheClaimTime();

        stop(first);

        assertApplied(GREEN);
    }

    @ParameterizedTest(name = "dropWhenFull: {0} in the old version, {1} in the canary")
    @CsvSource({"false, false", "true, false", "false, true"})
    void aSiblingThatWasCutOffGetsItsFilterBackAfterAWidening(boolean oldDrops, boolean canaryDrops) {
        var stable = new Version(REFUNDING.filter, REFUNDING.lease, oldDrops);
        var canary = new Version(GREEN.filter, GREEN.lease, canaryDrops);
        QueueConfigurer old = start(stable);
        QueueConfigurer first = start(canary);
        QueueConfigurer second = start(canary);
        old.compare();
        kill(second);
        stop(first);
        awaitApplied(stable);

        running.add(second);
        awaitApplied(canary);
    }

    @Test
    void aSiblingDoesNotUndoARollbackThatFollowsAWidening() {
        QueueConfigurer old = start(REFUNDING);
        QueueConfigurer first = start(GREEN);
        QueueConfigurer second = start(GREEN);
        old.compare();
        second.stopComparing();
        stop(first);
        assertThat(filter()).containsExactly("type=paid,refunded,shipped");

        QueueConfigurer restored = start(REFUNDING);
        compareAcrossTheClaimTime();
        assertApplied(REFUNDING);

        old.stopComparing();
        stop(restored);
        second.compare();
        assertThat(filter()).containsExactly("type=paid,refunded,shipped");
    }

    @Test
    void siblingsThatStopTogetherReleaseTheirValues() {
        start(BLUE);
        List<QueueConfigurer> green = List.of(start(GREEN), start(GREEN), start(GREEN));
        running.removeAll(green);
        green.stream()
                .map(instance -> CompletableFuture.runAsync(instance::destroy, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        awaitApplied(BLUE);
    }

    @Test
    void aKilledInstanceNeitherReleasesNorKeepsItsValues() {
        start(BLUE);
        QueueConfigurer first = start(GREEN);
        QueueConfigurer second = start(GREEN);
        kill(first);
        compareAcrossTheClaimTime();
        assertApplied(GREEN);

        stop(second);
        awaitApplied(BLUE);
    }

    @Test
    void aRestartKeepsTheValues() {
        start(BLUE);
        stop(start(GREEN));
        running.forEach(QueueConfigurer::compare);
        QueueConfigurer restarted = start(GREEN);
        compareAcrossTheClaimTime();
        assertApplied(GREEN);

        stop(restarted);
        awaitApplied(BLUE);
    }

    @Test
    void aSiblingThatWasCutOffGetsItsValuesBack() {
        QueueConfigurer blue = start(BLUE);
        QueueConfigurer first = start(GREEN);
        QueueConfigurer second = start(GREEN);
        kill(second);
        stop(first);
        awaitApplied(BLUE);

        running.add(second);
        awaitApplied(GREEN);
        blue.compare();
        assertApplied(GREEN);
    }

    @Test
    void aRollbackAfterATakeoverIsNotUndone() {
        start(BLUE);
        stop(start(GREEN));
        awaitApplied(BLUE);
        start(new Version("type=lost", "9m"));
        start(GREEN);

        start(BLUE);
        compareAcrossTheClaimTime();
        assertApplied(BLUE);
    }

    @Test
    @Tag("slow")
    void aFailedStartLeavesItsSettingsToARunningSibling() {
        start(BLUE);
        QueueConfigurer failing = beginStart(GREEN);
        QueueConfigurer sibling = start(GREEN);
        failing.onStartFailed();

        var closed = CompletableFuture.runAsync(failing::destroy, Threads::startDaemon);
        await().until(() -> {
            assertApplied(GREEN);
            sibling.compare();
            return closed.isDone();
        });
        closed.join();
        assertApplied(GREEN);

        stop(sibling);
        awaitApplied(BLUE);
    }

    @Test
    @Tag("slow")
    void siblingsThatAllFailRestoreTheSettings() {
        queue("billing").changeSettings(Map.of("lease", BLUE.lease));
        for (QueueConfigurer instance : List.of(beginStart(GREEN), beginStart(GREEN))) {
            instance.onStartFailed();
            instance.destroy();
        }
        assertThat(queue("billing").settings()).containsEntry("lease", BLUE.lease);
    }

    @Test
    void aLeftoverNoteExpiresBeforeItRaisesAnAlert() {
        stop(start(BLUE));
        stop(start(GREEN));
        for (Duration step : List.of(Duration.ofSeconds(599), Duration.ofHours(25))) {
            TestClock.of(node).advance(step);
            await().untilAsserted(
                            () -> assertThat(queue("billing.handover").size()).isZero());
        }
        await().untilAsserted(() -> assertThat(node.queueStats("billing.handover"))
                .matches(stats -> stats.depth() + stats.delayed() + stats.dead() == 0));
    }

    @Test
    void anApplicationThatReplacesNothingCreatesNoQueueForNotes() {
        start(BLUE);
        stop(start(BLUE));
        compareAcrossTheClaimTime();
        assertThat(node.queues()).extracting(QueueStats::name).doesNotContain("billing.handover");
    }

    /** An instance of 0.6.0 looks for a note by its name, and only while the queue has a ready message. */
    @ParameterizedTest
    @ReleasesSince("dbcc26be")
    void theNotesAreThoseOfTheReleaseAndReadyOnlyAfterTheClaimTime(String release) throws IOException {
        stop(start(BLUE));
        stop(start(GREEN));
        RaftQueue<String> notes = queue("billing.handover");
        assertThat(notes.inspect(EnumSet.of(MessageState.READY), 0, 10)).isEmpty();
        assertThat(notes.inspect(EnumSet.of(MessageState.DELAYED), 0, 10))
                .map(note -> note.message().name() + "\t" + note.message().payload())
                .containsExactlyInAnyOrderElementsOf(ReleasedStarterTest.recorded(release, "handover.tsv"));

        TestClock.of(node).advance(CLAIM_TIME);

        List<String> released = ReleasedStarterTest.recorded("2b81866c", "handover.tsv");
        await().untilAsserted(() -> assertThat(notes.browse(10))
                .map(note -> note.name() + "\t" + note.payload())
                .containsExactlyInAnyOrderElementsOf(released));
    }
}
