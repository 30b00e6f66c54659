package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three JVMs that each embed a member with its defaults, and can run {@link BesideRabbitIT#EMBEDDED_CASES} on it. */
final class EmbeddedCluster implements AutoCloseable {
    private static final int SIZE = 3;
    private static final String ROLE_REQUEST = "role";

    private final ProcessGroup processes;
    private final List<LoadJvm> members = new ArrayList<>();

    EmbeddedCluster(Path directory, Map<String, String> environment) throws IOException {
        processes = new ProcessGroup(directory, environment);
        List<Integer> ports = FreePorts.of(SIZE);
        String addresses = IntStream.range(0, SIZE)
                .mapToObj(i -> "node" + i + "=127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < SIZE; i++) {
            members.add(new LoadJvm(processes, "node" + i, List.of(), EmbeddedCluster.class, "node" + i, addresses));
        }
    }

    /** Runs one member. The arguments are its id, which also names its directory, and the list of members. */
    public static void main(String[] arguments) throws Exception {
        LoadJvm.serve(() -> startMember(arguments[0], arguments[1].split(",")));
    }

    private static LoadJvm.Responder startMember(String id, String[] addresses) throws InterruptedException {
        RaftNode node = RaftNode.builder()
                .id(id)
                .directory(Path.of(id))
                .members(addresses)
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        var workloads = new Workloads(0, noPort -> new RaftQueueBrokerClient(node));
        Map<String, Case.Measurement> byLabel =
                BesideRabbitIT.EMBEDDED_CASES.stream().collect(Collectors.toMap(Case::label, Case::measurement));
        return request -> request.equals(ROLE_REQUEST)
                ? node.status().role().name()
                : byLabel.get(request).of(workloads);
    }

    /** Measures the case inside the first member that has this role. */
    double measure(Case measured, Role role) throws IOException {
        for (LoadJvm member : members) {
            if (roleOf(member) == role) {
                double result = Double.parseDouble(member.ask(measured.label()));
                assertThat(roleOf(member)).as("the role after the measurement").isEqualTo(role);
                return result;
            }
        }
        throw new AssertionError("no member is " + role);
    }

    private static Role roleOf(LoadJvm member) throws IOException {
        return Role.valueOf(member.ask(ROLE_REQUEST));
    }

    @Override
    public void close() {
        processes.close();
    }
}
