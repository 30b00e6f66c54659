package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.DeliveryCommand;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a proxy that buffers a truncated response and forwards it with a matching Content-Length. */
class TruncatedResponseTest extends ProxiedNodeFixture {
    private static Fault truncateResponseTo(int length) {
        return request -> {
            String response = forward(request);
            int body = response.indexOf("\r\n\r\n") + 4;
            return response.substring(0, body + length)
                    .replaceFirst("Content-Length: \\d+", "Content-Length: " + length);
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void sendDoesNotReportAcceptedLinesAsUnsent(int length) {
        injectFaults(sending(), truncateResponseTo(length));

        CommandRun sent = runWithStdin(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("were not sent", "nothing was sent");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void requeueDoesNotReportEmptyResult(int length) throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        injectFaults(applying(DeliveryCommand.Requeue.class), truncateResponseTo(length));

        CommandRun requeued = run("requeue", name);

        assertThat(stored()).containsExactly("a");
        assertThat(requeued.code()).as(requeued.toString()).isNotEqualTo(3);
    }
}
