package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three JVMs that each embed a member with its defaults, and can run {@link BesideRabbitIT#EMBEDDED_CASES} or jobs on it. */
final class EmbeddedCluster implements AutoCloseable {
    static final int SIZE = 3;

    private static final String ROLE_REQUEST = "role";
    private static final String HTTP_REQUEST = "http";
    private static final String AUTHORITY_FILE = "ca.pem";

    private final ProcessGroup processes;
    private final Path jar;
    private final boolean tls;
    private final List<DrivenJvm> members = new ArrayList<>();
    private final List<DrivenJvm> clients = new ArrayList<>();

    EmbeddedCluster(Path directory, Path jar, Map<String, String> environment, boolean tls) throws IOException {
        processes = new ProcessGroup(directory, environment);
        this.jar = jar;
        this.tls = tls;
        if (tls) {
            writeCertificates(directory);
        }
        List<Integer> ports = FreePorts.of(SIZE);
        String addresses = IntStream.range(0, SIZE)
                .mapToObj(i -> "node" + i + "=127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < SIZE; i++) {
            members.add(LoadJvm.start(
                    processes,
                    "node" + i,
                    jar,
                    List.of(),
                    EmbeddedCluster.class,
                    "node" + i,
                    addresses,
                    Boolean.toString(tls)));
        }
    }

    private static void writeCertificates(Path directory) {
        var authority = new TestAuthority("jobs");
        authority.writeCertificate(directory.resolve(AUTHORITY_FILE));
        for (int i = 0; i < SIZE; i++) {
            authority.issue("urn:raftqueue:jobs:node" + i, "127.0.0.1").writeTo(directory.resolve("node" + i + ".pem"));
        }
    }

    /** Runs one member. The arguments are its id, which also names its files, the list of members, and whether to use TLS. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> startMember(arguments[0], arguments[1].split(","), Boolean.parseBoolean(arguments[2])));
    }

    private static DrivenJvm.Responder startMember(String id, String[] addresses, boolean tls)
            throws InterruptedException {
        var builder = RaftNode.builder().id(id).directory(Path.of(id)).members(addresses);
        RaftNode node = (tls ? builder.tls(Tls.pem(Path.of(id + ".pem"))) : builder).start();
        node.awaitReady(Duration.ofMinutes(1));
        var workloads = new Workloads(0, noPort -> new RaftQueueBrokerClient(node));
        Map<String, Case.Measurement> byLabel =
                BesideRabbitIT.EMBEDDED_CASES.stream().collect(Collectors.toMap(Case::label, Case::measurement));
        var load = new EmbeddedLoad(new EmbeddedRaftQueue(node.queue("jobs", PayloadCodec.bytes())));
        return request -> switch (request) {
            case ROLE_REQUEST -> node.status().role().name();
            case HTTP_REQUEST ->
                HttpAdapter.builder(node).address("127.0.0.1:0").start().address();
            default -> byLabel.containsKey(request) ? byLabel.get(request).of(workloads) : load.respondTo(request);
        };
    }

    /** Lets the member serve HTTP, and starts a {@link JobClient} of it, with the members' jar. */
    DrivenJvm startClientOf(DrivenJvm member) throws IOException {
        String address = member.ask(HTTP_REQUEST);
        String[] arguments = tls ? new String[] {address, AUTHORITY_FILE} : new String[] {address};
        DrivenJvm client = LoadJvm.start(processes, "client", jar, List.of(), JobClient.class, arguments);
        clients.add(client);
        return client;
    }

    /** Measures the case inside the first member that has this role. */
    double measure(Case measured, Role role) throws IOException {
        DrivenJvm member = firstWith(role);
        double result = Double.parseDouble(member.ask(measured.label()));
        assertStillHas(member, role);
        return result;
    }

    /** Waits until all members are ready. */
    DrivenJvm firstWith(Role role) throws IOException {
        List<Role> roles = new ArrayList<>();
        for (DrivenJvm member : members) {
            roles.add(roleOf(member));
        }
        assertThat(roles).contains(role);
        return members.get(roles.indexOf(role));
    }

    static void assertStillHas(DrivenJvm member, Role role) throws IOException {
        assertThat(roleOf(member)).as("the role after the measurement").isEqualTo(role);
    }

    List<Long> pids() {
        return Stream.concat(members.stream(), clients.stream())
                .map(DrivenJvm::pid)
                .toList();
    }

    private static Role roleOf(DrivenJvm member) throws IOException {
        return Role.valueOf(member.ask(ROLE_REQUEST));
    }

    @Override
    public void close() {
        processes.close();
    }
}
