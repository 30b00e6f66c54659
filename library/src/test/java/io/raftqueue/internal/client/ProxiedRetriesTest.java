package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure.Kind;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import io.raftqueue.internal.model.protocol.ClientRequest.Fence;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A proxy may have sent a copy of a request to another node, so one node's rejection does not prove that it was not applied. */
class ProxiedRetriesTest extends ScriptedClientFixture {
    private static final Command SEND = new Command.Send("q", new MessageBody(new byte[1], "", Map.of(), 0, null));

    /** A new session could store the message a second time. */
    @ParameterizedTest
    @EnumSource(names = {"OUT_OF_ORDER", "UNAVAILABLE"})
    void rejectedSendDoesNotMoveToANewSession(Kind rejection) throws InterruptedException {
        first.proxied = true;
        var sent = client.submit(SEND, deadline, late::complete);
        first.next(Fence.class).respond(DONE);
        first.next(Apply.class).reject(0, rejection);

        ScriptedServer retried = rejection == Kind.OUT_OF_ORDER ? first : second;
        retried.next(Apply.class).respond(new Result.Refused(Result.Refusal.NO_SUCH_SESSION));

        assertThat(sent)
                .failsWithin(Duration.ofSeconds(20))
                .withThrowableThat()
                .withCauseInstanceOf(OutcomeUnknownException.class);
    }
}
