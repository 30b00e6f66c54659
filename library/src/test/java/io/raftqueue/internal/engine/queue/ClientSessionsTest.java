package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.CommandTag;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Eviction of client sessions and results. {@code clients.txt} covers the usual case. */
@Tag("deterministic")
class ClientSessionsTest {
    private static final UUID NODE = new UUID(1, 1);

    private final QueueState state = new QueueState();

    @Test
    void leastRecentlyUsedSessionIsEvicted() {
        for (long session = 1; session <= ClientSessions.MAX_SESSIONS; session++) {
            assertThat(send(session, 1, 0)).isInstanceOf(Result.Sent.class);
        }
        Result first = send(1, 1, 0); // a retry counts as use

        assertThat(send(ClientSessions.MAX_SESSIONS + 1L, 1, 0)).isInstanceOf(Result.Sent.class);

        assertThat(send(1, 1, 0)).isEqualTo(first);
        assertThat(send(2, 2, 0)).isEqualTo(new Result.Refused(Result.Refusal.NO_SUCH_SESSION));
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    /** The cache must be bounded, and a retry whose result was evicted must not be applied again. */
    @Test
    void evictedResultsAreNotReapplied() {
        int keysPerSend = 1_000;
        List<SendingCommand.OutgoingMessage> keyed = LongStream.range(0, keysPerSend)
                .mapToObj(key -> new SendingCommand.OutgoingMessage(message("k" + key), -1, -1))
                .toList();
        long sessions = ClientSessions.MAX_WEIGHT / keysPerSend + 1L;
        for (long session = 1; session <= sessions; session++) {
            assertThat(applyNext(state, 1, new ClientCommand(session, 1, 0, new SendingCommand.SendEach("q", keyed))))
                    .isInstanceOf(Result.SentEach.class);
        }

        assertThat(send(1, 1, 0)).isEqualTo(new Result.Refused(Result.Refusal.REQUEST_OVER));
        assertThat(send(1, 1, 1)).isInstanceOf(Result.Sent.class);
        assertThat(applyNext(state, 1, new ClientCommand(sessions, 1, 0, new Command.Purge("q"))))
                .isInstanceOf(Result.SentEach.class);
        assertThat(QueueState.restore(state.snapshot()).hash()).isEqualTo(state.hash());
    }

    /** Deep nesting must not overflow the stack of the decoding thread. */
    @Test
    void nestedClientCommandsAreRejected() {
        WireWriter out = new WireWriter(1 << 20);
        out.putByte(CommandCodec.LEVEL).putUuid(NODE).putVarint(1).putVarint(1).putVarint(0);
        out.putVarint(1).putByte(CommandTag.CLIENT_COMMAND.number).putString("q");
        for (int i = 0; i < 200_000; i++) {
            out.putVarint(1).putVarint(1).putVarint(0).putByte(CommandTag.CLIENT_COMMAND.number);
        }
        assertThatThrownBy(() -> CommandCodec.decode(out.toByteArray())).isInstanceOf(MalformedBytesException.class);
    }

    private Result send(long session, long request, int position) {
        return applyNext(state, 1, new ClientCommand(session, request, position, new Command.Send("q", message(null))));
    }

    private static MessageBody message(String key) {
        return new MessageBody(new byte[1], "text/plain", Map.of(), 1, key);
    }
}
