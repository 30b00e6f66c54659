package io.raftqueue.internal.model.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** A server does not rely on a client to limit headers, keys and errors, and audits its commands with their outcome. */
class CommandChecksTest {
    private static final int MIB = 1 << 20;
    private static final String HUGE = "x".repeat(MIB);

    @Test
    void oversizedMetadataIsRejected() {
        for (MessageBody message : List.of(
                new MessageBody(new byte[1], "text/plain", Map.of("name", HUGE), 1, null),
                new MessageBody(new byte[1], HUGE, Map.of(), 1, null),
                new MessageBody(new byte[1], "text/plain", Map.of(), 1, HUGE))) {
            assertThatThrownBy(() -> check(new Command.Send("q", message), MIB))
                    .isInstanceOf(MessageTooLargeException.class)
                    .hasMessageContaining("headers, content type and key of message 1 for queue q");
        }
    }

    @Test
    void anEditKeepsTheHeadersThatEarlierEditsAdded() {
        var edited = new MessageBody(new byte[1], "text/plain", Map.of("name", HUGE), 1, null);

        assertThatCode(() -> check(new DeliveryCommand.RequeueEdited("q", 1, edited), MIB))
                .doesNotThrowAnyException();
    }

    @Test
    void anOversizedErrorIsRejected() {
        assertThatThrownBy(() -> check(reject(HUGE), 16 * MIB))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("the error of a nack in queue q has 1048576 bytes");
    }

    @Test
    void theLongestErrorIsAcceptedWhateverTheLimitForPayloads() {
        assertThatCode(() -> check(reject("\u20ac".repeat(ErrorText.MAX_LENGTH)), 1_024))
                .doesNotThrowAnyException();
    }

    @Test
    void theAuditLogDoesNotCallAPurgeFailedThatMayHaveBeenApplied() {
        assertThat(auditOfPurge(new NoLeaderException("not applied"))).containsExactly("Purge q failed");
        assertThat(auditOfPurge(new OutcomeUnknownException("timed out"))).containsExactly("Purge q outcome unknown");
        assertThat(auditOfPurge(new CompletionException(new OutcomeUnknownException("timed out"))))
                .containsExactly("Purge q outcome unknown");
    }

    private static List<String> auditOfPurge(RuntimeException failure) {
        List<String> lines = new ArrayList<>();
        var unused = CommandChecks.audited(
                new Command.Purge("q"), CompletableFuture.failedFuture(failure), new ClientPermissions() {
                    @Override
                    public boolean allows(ClientRole role, String queue) {
                        return true;
                    }

                    @Override
                    public void audit(String action) {
                        lines.add(action);
                    }
                });
        return lines;
    }

    private static Command reject(String error) {
        var text = new MessageBody(error.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), 1, null);
        return new DeliveryCommand.Nack(
                "q", 1, List.of(new DeliveryCommand.Delivery(1, 1)), DeliveryCommand.NackType.REJECT, -1, text);
    }

    private static void check(Command command, int maxMessageBytes) {
        CommandChecks.check(command, (role, queue) -> true, SingleNodeFixture.options(maxMessageBytes));
    }
}
