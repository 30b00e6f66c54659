package io.raftqueue.internal.base.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort.Use;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class HostPortTest {
    /** The JVM's DNS cache is case-sensitive, so a new spelling forces a new lookup. */
    @Test
    void eachAttemptVariesTheLetterCase() throws Exception {
        for (int attempt = 0; attempt < 4; attempt++) {
            assertThat(new HostPort("localhost", 1).resolveAll(attempt))
                    .isNotEmpty()
                    .allMatch(address -> address.getAddress().isLoopbackAddress());
        }
        assertThat(new HostPort("localhost", 1).resolveAll(3).get(0).getHostString())
                .isEqualTo("LOcalhost");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"localhost:3001", "127.0.0.1:1", "[::1]:65535", "queue-1.example:3001", "[fe80::1%eth0]:3001"})
    void validAddressRoundTrips(String address) {
        assertThat(HostPort.parse("-raddr", address, Use.CONNECT)).hasToString(address);
    }

    @ParameterizedTest
    @CsvSource({
        "localhost,it has no port",
        "localhost:,it is not host:port",
        "localhost:http,it is not host:port",
        "localhost:0,the port must be 1 to 65535",
        "localhost:65536,the port must be 1 to 65535",
        "localhost:-1,it is not host:port",
        "::1:3001,an IPv6 address goes in brackets",
        "[::1],it is not host:port",
        "[localhost]:3001,only an IPv6 address goes in brackets",
        "[127.0.0.1]:3001,only an IPv6 address goes in brackets",
        "http://localhost:3001,leave the http:// out",
        "user@localhost:3001,it is not host:port",
        "localhost:3001/x,it is not host:port",
        ":3001,it has no host"
    })
    void errorNamesTheProblem(String address, String reason) {
        assertThatThrownBy(() -> HostPort.parse("-raddr", address, Use.CONNECT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("-raddr \"" + address + "\" is malformed: ")
                .hasMessageContaining(reason)
                .hasMessageContaining("write it as localhost:3001");
    }

    @Test
    void bindAddressMayOmitTheHost() {
        HostPort all = HostPort.parse(":3000", Use.BIND);

        assertThat(all).isEqualTo(new HostPort("", 3000)).hasToString(":3000");
        assertThatThrownBy(() -> HostPort.parse(":0", Use.BIND)).hasMessageContaining("1 to 65535");
        assertThat(HostPort.parse(":0", Use.BIND_ANY_PORT).port()).isZero();
    }

    @Test
    void longAddressIsTruncatedInTheError() {
        assertThatThrownBy(() -> HostPort.parse("-raddr", "x".repeat(70_000) + ":3001", Use.CONNECT))
                .hasMessageContaining("it has 70005 characters")
                .message()
                .hasSizeLessThan(500);
    }
}
