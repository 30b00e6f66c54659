package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a proxy that buffers a truncated response and forwards it with a matching Content-Length. */
class CutSuccessTest extends BehindProxy {
    private static Trouble cutsAnswerTo(int length) {
        return request -> {
            String answer = pass(request);
            int body = answer.indexOf("\r\n\r\n") + 4;
            return answer.substring(0, body + length).replaceFirst("Content-Length: \\d+", "Content-Length: " + length);
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void sendDoesNotDenyWhatWasAnsweredWith201(int length) {
        proxy(with(":batch"), cutsAnswerTo(length));

        Typed sent = piped(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("were not sent", "nothing was sent");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void requeueDoesNotSayThatThereWasNone(int length) throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        proxy(with(":requeue"), cutsAnswerTo(length));

        Typed requeued = typed("requeue", name);

        assertThat(stored()).containsExactly("a");
        assertThat(requeued.code()).as(requeued.toString()).isNotEqualTo(3);
    }
}
