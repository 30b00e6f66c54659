package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A real Kubernetes control plane on free loopback ports. It has no kubelet, so no container ever runs. */
final class ControlPlane implements AutoCloseable {
    private final Path directory;
    private final ProcessGroup processes;

    ControlPlane(Path directory) throws IOException {
        this.directory = directory;
        processes = new ProcessGroup(directory);
    }

    void start() throws IOException, InterruptedException, GeneralSecurityException {
        List.of("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl")
                .forEach(Prerequisites::executable);
        String etcd = "http://127.0.0.1:" + FreePorts.one();
        String peer = "http://127.0.0.1:" + FreePorts.one();
        int port = FreePorts.one();
        String token = UUID.randomUUID().toString();
        var authority = new TestAuthority("kubernetes");
        TestAuthority.Issued server = authority.issue("127.0.0.1");
        write("ca.pem", TestAuthority.pem(authority.certificate));
        write("server.pem", TestAuthority.pem(server.certificate()));
        write("server.key", TestAuthority.pem("PRIVATE KEY", server.key().getEncoded()));
        write(
                "accounts.key",
                TestAuthority.pem(
                        "PRIVATE KEY",
                        KeyPairGenerator.getInstance("RSA")
                                .generateKeyPair()
                                .getPrivate()
                                .getEncoded()));
        write("tokens", token + ",test,1,system:masters\n");
        write("config", """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca.pem}}]
                users: [{name: test, user: {token: "%s"}}]
                """.formatted(port, token));

        spawn(
                "etcd",
                "--data-dir=etcd",
                "--unsafe-no-fsync",
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer);
        Process api = spawn(
                "kube-apiserver",
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--secure-port=" + port,
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--tls-cert-file=server.pem",
                "--tls-private-key-file=server.key",
                "--token-auth-file=tokens",
                "--service-account-issuer=test",
                "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key",
                "--service-cluster-ip-range=10.0.0.0/24",
                "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition");
        eventually("the API server").until(() -> {
            assertThat(api.isAlive()).as(output("kube-apiserver")).isTrue();
            return spawn("kubectl", "get", "--raw=/readyz").waitFor() == 0
                    && spawn("kubectl", "get", "namespace", "default").waitFor() == 0;
        });
        spawn(
                "kube-controller-manager",
                "--kubeconfig=config",
                "--leader-elect=false",
                "--secure-port=0",
                "--controllers=statefulset,deployment,replicaset,ephemeral-volume,disruption,persistentvolume-binder"
                        + ",garbagecollector,pvc-protection",
                "--pvclaimbinder-sync-period=1s");
        spawn("kube-scheduler", "--kubeconfig=config", "--leader-elect=false", "--secure-port=0");
    }

    /** Starts a program whose kubectl can reach only this control plane. */
    Process spawn(String program, String... arguments) throws IOException {
        var command = new ArrayList<>(List.of(Prerequisites.executable(program)));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command)
                .redirectOutput(directory.resolve(program + ".out").toFile())
                .redirectError(directory.resolve(program + ".err").toFile());
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("KUBECONFIG", directory.resolve("config").toString());
        return processes.start(builder);
    }

    /** Returns stdout and stderr of the program's latest run. */
    String output(String program) throws IOException {
        return Files.readString(directory.resolve(program + ".out"))
                + Files.readString(directory.resolve(program + ".err"));
    }

    void kubectl(String... arguments) throws IOException, InterruptedException {
        assertThat(spawn("kubectl", arguments).waitFor())
                .as("%s", output("kubectl"))
                .isZero();
    }

    JsonNode get(String resource) throws IOException, InterruptedException {
        kubectl("get", resource, "--output=json");
        return new ObjectMapper().readTree(directory.resolve("kubectl.out").toFile());
    }

    /** Creates the objects. Unknown fields are errors. */
    void create(String manifest) throws IOException, InterruptedException {
        write("manifest", manifest);
        kubectl("create", "--validate=strict", "--filename=manifest");
    }

    private void write(String file, String content) throws IOException {
        Files.writeString(directory.resolve(file), content);
    }

    @Override
    public void close() {
        processes.close();
    }
}
