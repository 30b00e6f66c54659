package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.simulation.Threads;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses a table in place of the name service, and connects to nothing. */
class OwnAddressTest {
    private static final Duration RETRY = Duration.ofMillis(500);

    private final ManualClock clock = new ManualClock();
    private final Map<String, InetAddress> hosts = new ConcurrentHashMap<>();
    private final OwnAddress own = new OwnAddress(clock, address -> hosts.get(address.host()));

    private void publish(String host, String address) throws UnknownHostException {
        hosts.put(host, InetAddress.getByName(address));
    }

    @Test
    void aNameThatAppearsLateIsAwaited() throws Exception {
        var resolved = CompletableFuture.supplyAsync(() -> own.await(new HostPort("app1", 3001)), Threads::startDaemon);
        clock.awaitDeadlineIn(RETRY);

        publish("app1", "192.0.2.1");
        clock.advance(RETRY);

        assertThat(resolved.get()).isEqualTo(hosts.get("app1"));
    }

    @Test
    void anUnknownNameIsGivenUpAfterTenSeconds() throws Exception {
        var resolved = CompletableFuture.supplyAsync(() -> own.await(new HostPort("app1", 3001)), Threads::startDaemon);

        for (int i = 0; i < 20; i++) {
            clock.advanceToDeadlineIn(RETRY);
        }

        assertThat(resolved.get()).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "debian, debian remote, true",
        "debian, debian unknown, true",
        "debian, '', true",
        "debian, debian alias, false",
        "alias, remote, true",
        "alias, '', false",
        "remote, debian, false",
        "localhost, remote, false",
        "127.0.0.1, remote, false"
    })
    void aNameOnLoopbackIsAProblemOnlyBesideOtherMachines(String host, String peers, boolean problem) throws Exception {
        publish("debian", "127.0.1.1");
        publish("remote", "192.0.2.1");
        for (String local : List.of("alias", "localhost", "127.0.0.1")) {
            publish(local, "127.0.0.1");
        }

        String text = own.describeLoopback(
                new HostPort(host, 3001),
                Stream.of(peers.split(" "))
                        .filter(peer -> !peer.isEmpty())
                        .map(peer -> new HostPort(peer, 3001))
                        .toList());

        if (problem) {
            assertThat(text).contains(host + " resolves to 127.0.", "/etc/hosts", "bindAddress(\":3001\")");
        } else {
            assertThat(text).isNull();
        }
    }
}
