package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.lifecycle.Supervisor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HandlerThreadsTest {
    /** A worker requests a thread outside its lock, so the request can arrive after its node has closed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noThreadStartsAfterClose(boolean virtual) {
        try (var supervisor = new Supervisor("test")) {
            var threads = new HandlerThreads(supervisor);
            threads.close();

            assertThatThrownBy(() -> threads.execute("handler-", virtual, () -> {}))
                    .isInstanceOf(RejectedExecutionException.class);
        }
    }
}
