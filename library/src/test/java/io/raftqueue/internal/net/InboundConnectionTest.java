package io.raftqueue.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The eviction order when the Raft port has too many connections. */
class InboundConnectionTest {
    private static InboundConnection connection(boolean greeted, boolean spoke, long heardAt) {
        var connection = new InboundConnection(new Socket());
        connection.greeted = greeted;
        connection.spoke = spoke;
        connection.heardAt = heardAt;
        return connection;
    }

    @Test
    void strangersGoBeforeMembersAndTheLongestSilentFirst() {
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
        InboundConnection hasJustCome = connection(false, false, now);
        List<InboundConnection> all = List.of(member, hasJustCome, mute, chatty, silentMember, onlyGreeted, olderMute);
        assertThat(InboundConnection.beyond(0, all))
                .containsExactly(olderMute, mute, onlyGreeted, chatty, hasJustCome, silentMember, member);
        assertThat(InboundConnection.beyond(5, all)).containsExactly(olderMute, mute);
        assertThat(InboundConnection.beyond(7, all)).isEmpty();
        assertThat(InboundConnection.beyond(64, all)).isEmpty();
    }

    /** Otherwise the accept thread would die, and no more connections would be accepted. */
    @Test
    void theChoiceIsMadeWhileTheyAllSpeak() throws Exception {
        List<InboundConnection> all = new ArrayList<>();
        for (int i = 0; i < 65; i++) {
            all.add(connection(true, true, System.nanoTime()));
        }
        var over = new AtomicBoolean();
        ExecutorService speakers = Executors.newSingleThreadExecutor();
        try {
            Future<?> speaking = speakers.submit(() -> {
                var random = new SplittableRandom(7);
                while (!over.get()) {
                    InboundConnection speaker = all.get(random.nextInt(all.size()));
                    speaker.greeted = random.nextBoolean();
                    speaker.spoke = random.nextBoolean();
                    speaker.heardAt = System.nanoTime() - random.nextInt(1_000_000);
                }
            });
            for (int i = 0; i < 20_000; i++) {
                assertThat(InboundConnection.beyond(63, all)).hasSize(2).doesNotHaveDuplicates();
            }
            over.set(true);
            speaking.get(60, TimeUnit.SECONDS);
        } finally {
            over.set(true);
            speakers.shutdownNow();
        }
    }
}
