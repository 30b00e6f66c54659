package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.TestNodes;
import org.junit.jupiter.api.Test;

/** A console cannot deserialize an exception of this library. */
class ConsoleErrorsTest {
    @Test
    void aRefusedRedriveThrowsAClassOfTheJdk() {
        try (RaftNode node = TestNodes.temporary()) {
            var bean = QueueBeans.of(node, "deleted");

            assertThatThrownBy(() -> bean.redrive(0))
                    .isExactlyInstanceOf(IllegalArgumentException.class)
                    .hasNoCause();
        }
    }
}
