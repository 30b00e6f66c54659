package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.model.command.Command;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers and repairs must not take a slow link for one that loses messages. */
@Tag("deterministic")
@Tag("heavy")
class SlowLinkScenariosTest {
    private static final int MESSAGES = 5;
    private static final int BYTES = 800_000;

    private final NodeScenario scenario = new NodeScenario(3, 1 << 20);
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember remote = scenario.followers().get(0);

    private void fill() {
        scenario.sendInTurn(leader, MESSAGES, BYTES, 60);
    }

    private void fallBehind() {
        long held = remote.core.log.lastIndex();
        scenario.nodes.crash(remote, false);
        scenario.sendInTurn(leader, 3, BYTES, 60);
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 3), 60);
        fill();
        scenario.compact(leader, held);
        remote.start();
    }

    private boolean hasCaughtUp() {
        return remote.core.state().appliedIndex() >= leader.core.log.snapshotIndex();
    }

    @AfterEach
    void remoteHasEveryBody() {
        var queue = leader.core.stateWatcher.of(NodeScenario.QUEUE);
        for (long id = queue.nextId() - MESSAGES; id < queue.nextId(); id++) {
            assertThat(remote.core.log.body(queue.uid(), id))
                    .isNotNull()
                    .isEqualTo(leader.core.log.body(queue.uid(), id));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {150_000, 20_000})
    void transferTakesAsLongAsTheLinkNeeds(int bytesPerSecond) {
        fallBehind();
        scenario.nodes.network.inboundBytesPerSecond[remote.slot] = bytesPerSecond;
        scenario.within(10 + MESSAGES * BYTES / bytesPerSecond, this::hasCaughtUp);
    }

    @Test
    void transferThatCommitsWaitForIsNotThrottled() {
        SimulatedMember other = scenario.followers().get(1);
        fallBehind();
        scenario.nodes.crash(other, false);
        scenario.nodes.network.oneWayNanos = 150 * SimulatedNodes.MILLI;

        var sent = scenario.submit(leader, new Command.Send("other", Bodies.zeros(1)), 600);

        scenario.within(5, sent::isDone); // a round trip for each chunk would take longer
        assertThat(sent).isCompleted().isNotCompletedExceptionally();
    }

    @Test
    void lostChunkDelaysATransferByASecond() {
        fallBehind();
        var chunks = new AtomicInteger();
        scenario.network = (to, message) -> !(message instanceof SnapshotChunk) || chunks.incrementAndGet() != 5;
        scenario.within(10, () -> chunks.get() >= 5);
        scenario.within(2, this::hasCaughtUp);
    }

    @ParameterizedTest
    @ValueSource(ints = {150_000, 20_000})
    void repairFinishes(int bytesPerSecond) {
        fill();
        scenario.advance(2);
        remote.core.snapshots.take();
        scenario.advance(2);
        scenario.nodes.crash(remote, false);
        remote.disk = remote.disk.killed();
        remote.disk.list().stream()
                .filter(name -> name.endsWith(".seg") && remote.disk.bytes(name).length >= BYTES)
                .limit(3)
                .forEach(remote.disk::remove);
        scenario.nodes.network.inboundBytesPerSecond[remote.slot] = bytesPerSecond;
        remote.start();
        scenario.within(10, remote.core::isDamaged);
        scenario.within(3 * MESSAGES * BYTES / bytesPerSecond, () -> !remote.core.isDamaged());
    }
}
