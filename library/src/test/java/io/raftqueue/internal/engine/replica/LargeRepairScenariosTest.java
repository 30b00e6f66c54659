package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static io.raftqueue.internal.engine.replica.NodeScenario.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member has lost more bodies than its disk has space for, so its repair takes all that it may. The queue is consumed elsewhere. */
@Tag("deterministic")
class LargeRepairScenariosTest {
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int MESSAGES = 800;
    private static final int MESSAGE_BYTES = 20_000;
    private static final int FREE_BYTES = 4 << 20;
    private static final String RESERVE = "reserve";

    private final NodeScenario scenario = start();
    private final SimulatedMember member = scenario.followers().get(0);

    @Test
    void theDiskDrainsBesideTheReserve() throws IOException {
        fillDiskByRepair();
        assertThat(member.disk.list()).contains(RESERVE);

        assertDrains();
    }

    /** A state of less than a segment has no space of its own, because the reserve covers it. */
    @Test
    void theRepairLeavesSpaceForASnapshotOfMoreThanHalfOfTheReserve() throws IOException {
        delayMessages(110);
        fillDiskByRepair();
        assertThat(member.core.log.snapshotStateBytes()).isBetween(SEGMENT_BYTES * 3 / 4, SEGMENT_BYTES);

        scenario.apply(member, new Command.Purge("another"), 10);
        scenario.within(5, member.core.snapshots.take()::isDone);
        assertThat(member.disk.list()).doesNotContain(RESERVE);
        scenario.advance(40); // beyond the longest pause between two attempts

        assertDrains();
    }

    @AfterEach
    void noMemberHasStopped() {
        assertThat(scenario.nodes.violations).isEmpty();
    }

    private static NodeScenario start() {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = LogOptions.defaults().withTailCacheBytes(0).withSegmentBytes(SEGMENT_BYTES);
        return new NodeScenario(nodes, 2);
    }

    private void delayMessages(int thousands) {
        for (int batch = 0; batch < thousands; batch++) {
            List<OutgoingMessage> delayed = IntStream.range(batch * 1000, (batch + 1) * 1000)
                    .mapToObj(i -> new OutgoingMessage(Bodies.zeros(1), TimeUnit.DAYS.toMillis(1) + i, -1))
                    .toList();
            scenario.apply(new SendEach("delayed", delayed, null));
        }
    }

    private void fillDiskByRepair() throws IOException {
        member.disk.capacity(128 << 20);
        for (int number = 1; number <= MESSAGES; number++) {
            scenario.apply(new Command.Send(QUEUE, numbered(MESSAGE_BYTES, number)));
        }
        scenario.within(30, member.core.snapshots.take()::isDone);
        scenario.within(30, () -> member.disk.list().contains(RESERVE));
        scenario.nodes.crash(member, false);
        List<String> segments = member.disk.list("log-", ".seg");
        for (String name : segments.subList(4, segments.size() - 3)) { // the first ones have the delayed messages
            member.disk.delete(name);
        }
        try (DiskFile ballast = member.disk.create("ballast")) {
            ballast.writeFully(ByteBuffer.allocate(1), member.disk.usableBytes() - FREE_BYTES - 1);
        }
        member.start();
        scenario.within(60, () -> member.disk.usableBytes() < SEGMENT_BYTES * 2 / 3);
        scenario.awaitLeader();
        assertThat(member.core.log.damage().status().unreadable()).isNotEmpty();
    }

    private void assertDrains() {
        SimulatedMember intact = scenario.nodes.members.stream()
                .filter(other -> other != member)
                .findFirst()
                .orElseThrow();
        for (int i = 0; i < MESSAGES; i++) {
            scenario.apply(intact, new Command.Take(QUEUE, 1), 30);
        }
        scenario.within(120, () -> !member.core.isDamaged() && member.disk.usableBytes() > FREE_BYTES);
    }
}
