package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;

/** The usual ways to type a property work, or are refused for their real cause. */
class TypedPropertiesTest extends StarterFixture {
    @TempDir
    Path directory;

    @TempDir
    Path otherDirectory;

    private ConfigurableApplicationContext start(String... properties) {
        return applications.start(Stream.concat(Stream.of("id=a", "directory=" + directory), Stream.of(properties))
                .map(property -> "raftqueue." + property)
                .toArray(String[]::new));
    }

    private static String address() {
        return "127.0.0.1:" + FreePorts.one();
    }

    @Test
    void anEmptyValueIsNotSet() {
        var context = start(Stream.of(
                        "voters bootstrap join members transport engine election-timeout max-heap listener.pipelined timeout drain readiness",
                        "token-file max-message-size outbox.poll-interval queues.orders.max-deliveries queues.orders.lease")
                .flatMap(names -> Stream.of(names.split(" ")))
                .map(name -> name + "=${NO_SUCH_VARIABLE:}")
                .toArray(String[]::new));

        assertThat(context.getBean(RaftQueueProperties.class).timeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(context.getBean(AddedProperties.class).voters()).isEmpty();
        assertThat(context.getBean(AddedProperties.class).byQueue()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=%s,b=%s,c=%s,", "a = %s, b = %s, c = %s"})
    void membersMayHaveSpacesAndATrailingComma(String members) {
        var context = start("voters=3", "members=" + members.formatted(address(), address(), address()));

        assertThat(context.getBean(RaftNode.class).id()).isEqualTo("a");
    }

    @Test
    void serversMayHaveATrailingComma() {
        var context = applications.start("raftqueue.servers=http://" + address() + ",");

        assertThat(context.getBeansOfType(RaftQueueClient.class)).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        join=localhost:1,localhost:2                                | raftqueue.join takes one address
        join[0]=localhost:1 join[1]=localhost:2                     | raftqueue.join takes one address
        join=${FIRST_SEED:},${SECOND_SEED:}                         | raftqueue.join takes one address
        join=localhost:1 raft-address=localhost:2,localhost:3       | only one address
        members=a=localhost:1;b=localhost:2                         | only one address
        voters=3 members=a=localhost:1,,b=localhost:2,c=localhost:3 | each entry must be id=host:port
        members=,                                                   | each entry must be id=host:port
        votres=                                                     | left unbound
        """)
    void aRefusalNamesTheCause(String properties, String cause) {
        assertThatThrownBy(() -> start(properties.split(" "))).hasStackTraceContaining(cause);
    }

    @Test
    void theNodesAdviceNamesProperties() {
        String other = address();
        applications.closeLater(RaftNode.builder()
                .id("stranger")
                .directory(otherDirectory)
                .raftAddress(other)
                .bootstrap()
                .start());
        RaftNode node = start("members=a=" + address() + ",b=" + other).getBean(RaftNode.class);

        await().atMost(Duration.ofSeconds(30))
                .until(() -> node.status().notReady().toString().contains("join that cluster"));
        assertThat(node.status().notReady().toString())
                .contains("correct raftqueue.members, or join that cluster with raftqueue.join=" + other);
    }

    /** A file that cannot be examined is not absent. A link to itself fails every lookup. */
    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links need a privilege")
    void nodeDoesNotStartInAnotherDirectory() throws Exception {
        Files.createSymbolicLink(directory.resolve("LOCK"), directory.resolve("LOCK"));
        assertThatThrownBy(() -> PathProperties.resolve("raftqueue.directory", "data", directory))
                .hasMessageContaining("cannot tell whether");
    }
}
