package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.Threads;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The eviction order when the Raft port has too many connections. */
class InboundConnectionTest {
    private static InboundConnection connection(boolean greeted, boolean receivedFrame, long lastFrameAt) {
        var connection = new InboundConnection(new Socket(), 0);
        connection.greeted = greeted;
        connection.receivedFrame = receivedFrame;
        connection.lastFrameAt = lastFrameAt;
        return connection;
    }

    @Test
    void evictsNonMembersBeforeMembersAndLongestIdleFirst() {
        long now = System.nanoTime();
        long second = 1_000_000_000;
        InboundConnection member = connection(true, true, now - 9 * second);
        member.member = true;
        InboundConnection silentMember = connection(true, true, now - 10 * second);
        silentMember.member = true;
        InboundConnection chatty = connection(true, true, now);
        InboundConnection onlyGreeted = connection(true, false, now - second);
        InboundConnection mute = connection(false, false, now - 2 * second);
        InboundConnection olderMute = connection(false, false, now - 3 * second);
        InboundConnection justAccepted = connection(false, false, now);
        List<InboundConnection> all = List.of(member, justAccepted, mute, chatty, silentMember, onlyGreeted, olderMute);
        assertThat(InboundConnection.selectForEviction(0, all))
                .containsExactly(olderMute, mute, onlyGreeted, chatty, justAccepted, silentMember, member);
        assertThat(InboundConnection.selectForEviction(5, all)).containsExactly(olderMute, mute);
        assertThat(InboundConnection.selectForEviction(7, all)).isEmpty();
        assertThat(InboundConnection.selectForEviction(64, all)).isEmpty();
    }

    /** Otherwise the accept thread would die, and no more connections would be accepted. */
    @Test
    void selectionToleratesConcurrentUpdates() throws Exception {
        List<InboundConnection> all = new ArrayList<>();
        for (int i = 0; i < 65; i++) {
            all.add(connection(true, true, System.nanoTime()));
        }
        var done = new AtomicBoolean();
        var mutating = Threads.runOnNewThread(() -> {
            var random = new SplittableRandom(7);
            while (!done.get()) {
                InboundConnection mutated = all.get(random.nextInt(all.size()));
                mutated.greeted = random.nextBoolean();
                mutated.receivedFrame = random.nextBoolean();
                mutated.lastFrameAt = System.nanoTime() - random.nextInt(1_000_000);
            }
            return null;
        });
        try {
            for (int i = 0; i < 20_000; i++) {
                assertThat(InboundConnection.selectForEviction(63, all))
                        .hasSize(2)
                        .doesNotHaveDuplicates();
            }
        } finally {
            done.set(true);
        }
        mutating.get(60, TimeUnit.SECONDS);
    }
}
