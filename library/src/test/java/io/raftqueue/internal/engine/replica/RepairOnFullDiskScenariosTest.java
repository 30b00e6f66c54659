package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.NodeScenario.QUEUE;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Another program has filled a member's disk, and one record on it is damaged. The log has its default sizes. */
@Tag("deterministic")
class RepairOnFullDiskScenariosTest {
    private static final int MESSAGES = 50;
    private static final int MESSAGE_BYTES = 100_000;
    private static final int DAMAGED_ID = 3;
    private static final String RESERVE = "reserve";

    private NodeScenario scenario;
    private SimulatedMember member;
    private long reserveBytes;

    /** The share of the watermark that a repair usually leaves grows with the disk, and exceeds the reserve on the larger one. */
    @ParameterizedTest
    @CsvSource({"140, false", "2048, false", "2048, true"})
    void theQueueDrainsOnceTheReserveIsReleased(long diskMebibytes, boolean restarts) throws IOException {
        startWithReleasedReserve(diskMebibytes);
        damageRecord();
        if (restarts) {
            restartWithoutReserve();
        }
        awaitSurvey();

        assertDrains();
    }

    /** Otherwise a node could not repair with more free space than it needs without its reserve. */
    @Test
    void theQueueDrainsBesideAnUnusedReserve() throws IOException {
        start(2048);
        fillDisk("ballast", 4 << 20);
        damageRecord();
        awaitSurvey();

        assertDrains();
        assertThat(member.disk.list()).contains(RESERVE);
    }

    private void assertDrains() {
        for (int id = 1; id <= MESSAGES; id++) {
            var taken = (Result.Taken) scenario.apply(member, new Command.Take(QUEUE, 1), 40);
            assertThat(MessageCodec.decode(member.core.log.body(taken.bodyQueue(), id))
                            .payload())
                    .isEqualTo(payload(id));
        }
        scenario.within(90, () -> !damage().exists());
    }

    @Test
    void bodiesFromPeersLeaveHalfOfTheReserve() throws IOException {
        startWithReleasedReserve(2048);
        fillDisk("second ballast", reserveBytes / 2 + MESSAGE_BYTES / 2);
        damageRecord();
        awaitSurvey();

        scenario.advance(10);

        assertThat(damage().unreadable()).isNotEmpty();
        assertThat(member.disk.usableBytes()).isGreaterThan(reserveBytes / 2);
    }

    @Test
    void intactBodiesAreNotCopiedIntoTheReleasedReserve() throws IOException {
        startWithReleasedReserve(2048);
        damageRecord();
        awaitSurvey();

        scenario.advance(10);

        assertThat(damage().unreadable()).isEmpty();
        assertThat(damage().bodies()).isPositive();
        assertThat(member.disk.usableBytes()).isGreaterThan(reserveBytes - 2 * MESSAGE_BYTES);
    }

    @AfterEach
    void noMemberHasStopped() {
        assertThat(scenario.nodes.violations).isEmpty();
    }

    private void start(long diskMebibytes) {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = LogOptions.defaults().withTailCacheBytes(0);
        scenario = new NodeScenario(nodes, 3);
        member = scenario.followers().get(0);
        member.disk.capacity(diskMebibytes << 20);
        for (int id = 1; id <= MESSAGES; id++) {
            scenario.apply(new Command.Send(QUEUE, new MessageBody(payload(id), "", Map.of(), 0, null)));
        }
        scenario.within(30, () -> member.disk.list().contains(RESERVE));
    }

    private void startWithReleasedReserve(long diskMebibytes) throws IOException {
        start(diskMebibytes);
        fillDisk("ballast", 0);
        scenario.within(5, member.core.snapshots.take()::isDone);
        assertThat(member.disk.list()).doesNotContain(RESERVE);
        reserveBytes = member.disk.usableBytes();
    }

    /** A start does not know that the reserve was released, only that it is absent. */
    private void restartWithoutReserve() {
        scenario.nodes.crash(member, false);
        member.start();
        scenario.within(30, member.core.state::isUpToDate);
        assertThat(member.disk.list()).doesNotContain(RESERVE);
    }

    private void fillDisk(String name, long freeBytes) throws IOException {
        try (DiskFile ballast = member.disk.create(name)) {
            ballast.writeFully(ByteBuffer.allocate(1), member.disk.usableBytes() - freeBytes - 1);
        }
    }

    private void damageRecord() {
        String segment = BacklogCluster.file(member, "log-", ".seg");
        member.disk.flip(segment, DAMAGED_ID * MESSAGE_BYTES - MESSAGE_BYTES / 2, 0xFF);
    }

    private void awaitSurvey() {
        scenario.within(120, () -> damage().exists() && damage().surveyed());
    }

    private LogDamage.Status damage() {
        return member.core.log.damage().status();
    }

    private static byte[] payload(int id) {
        return ("order " + id + ".".repeat(MESSAGE_BYTES)).getBytes(US_ASCII);
    }
}
