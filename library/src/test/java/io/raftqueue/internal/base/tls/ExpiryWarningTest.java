package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Tls;
import io.raftqueue.simulation.TestAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class ExpiryWarningTest {
    /** cert-manager renews a certificate when a third of its lifetime is left. */
    @ParameterizedTest
    @CsvSource({
        "P1D, PT23H, false",
        "P1D, PT5H, true",
        "P90D, P29D, false",
        "P90D, P22D, true",
        "P730D, P32D, false",
        "P730D, P29D, true"
    })
    void warnsInTheLastQuarterOfTheLifetimeAndForAtMostThirtyDays(
            Duration lifetime, Duration left, boolean expiring, @TempDir Path directory) {
        Instant end = Instant.now().plus(left);
        Path file = new TestAuthority("shop")
                .issue(end.minus(lifetime), end, "localhost")
                .writeTo(directory.resolve("node.pem"));

        try (NodeTls tls = NodeTls.ofServer(Tls.pem(file))) {
            assertThat(tls.isExpiring()).isEqualTo(expiring);
        }
    }
}
