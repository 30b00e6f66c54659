package io.raftqueue.server;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.secrets.CertificateDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The commands to run and the code to write after {@code queue certs}, filled in with the node names that it was given. */
final class NextSteps {
    private static final int RAFT_PORT = 3001;
    private static final int HTTP_PORT = 3000;

    private final CertificateDirectory directory;
    private final List<String> renewed;
    private final Map<String, HostPort> raft = new LinkedHashMap<>();
    private final Map<String, HostPort> http = new LinkedHashMap<>();

    /**
     * @param renewed the nodes that already had a certificate
     */
    NextSteps(CertificateDirectory directory, List<String> renewed) throws IOException, GeneralSecurityException {
        this.directory = directory;
        this.renewed = renewed;
        // Nodes on the same machine need distinct ports.
        var nodesPerHost = new HashMap<String, Integer>();
        directory.nodes().forEach((id, host) -> {
            int before = nodesPerHost.merge(host, 1, Integer::sum) - 1;
            raft.put(id, new HostPort(host, RAFT_PORT + 2 * before));
            http.put(id, new HostPort(host, HTTP_PORT + 2 * before));
        });
    }

    /**
     * @param nodes the nodes whose certificates were just written
     */
    List<String> of(List<String> nodes) {
        List<String> lines = forServers(nodes);
        List<String> added =
                nodes.stream().filter(node -> !renewed.contains(node)).toList();
        if (!added.isEmpty()) {
            lines.addAll(forApplications(added));
        }
        return lines;
    }

    private List<String> forApplications(List<String> added) {
        var lines = new ArrayList<>(
                List.of("", "If an application embeds the nodes, give each one's builder its own file:"));
        for (String node : added) {
            String id = node.equals(CertificateDirectory.ANY_NODE) ? "" : ".id(\"" + node + "\")";
            lines.add("  " + id + ".tls(Tls.pem(Path.of(\"" + slashed(directory.file(node)) + "\")))");
        }
        lines.add("The builder of a Java client needs only the CA:");
        lines.add("  .tls(Tls.trust(Path.of(\"" + slashed(directory.ca()) + "\")))");
        String own = slashed(directory.file(added.get(0)));
        lines.add("With Spring Boot, a node has these properties with its own file, and a client the first two:");
        lines.add("  raftqueue.ssl-bundle=queue");
        lines.add("  spring.ssl.bundle.pem.queue.truststore.certificate=file:" + slashed(directory.ca()));
        lines.add("  spring.ssl.bundle.pem.queue.keystore.certificate=file:" + own);
        lines.add("  spring.ssl.bundle.pem.queue.keystore.private-key=file:" + own);
        return lines;
    }

    /** A backslash would begin an escape in Java and in properties, and Windows accepts slashes too. */
    private static String slashed(Path file) {
        return file.toString().replace(File.separatorChar, '/');
    }

    private List<String> forServers(List<String> nodes) {
        var lines = new ArrayList<String>();
        List<String> added = new ArrayList<>(nodes);
        added.removeAll(renewed);
        if (added.remove(CertificateDirectory.ANY_NODE)) {
            lines.add("");
            lines.add("Start nodes of any name with -tls=" + directory.file(CertificateDirectory.ANY_NODE)
                    + ". Whoever has this file can act as any member.");
        }
        if (!renewed.isEmpty()) {
            lines.add("");
            lines.add(
                    "Put each renewed file in the place of the old one. The node takes it within seconds, without a restart.");
        }
        if (added.isEmpty()) {
            return lines;
        }
        lines.add("");
        if (added.size() == raft.size()) {
            lines.add("Make tokens, for operators and for programs. Each one is printed once:");
            lines.add("  queue token ops admin");
            lines.add("  queue token shop send,receive");
            lines.add("");
        }
        lines.add(
                onOneMachine()
                        ? added.size() == 1 ? "Start the node:" : "Start the nodes, each in a terminal of its own:"
                        : "Copy " + Settings.DEFAULT_ACCESS
                                + " and its own file to each machine, and start the node there:");
        for (String node : added) {
            lines.add("  " + start(node, added));
        }
        String first = added.get(0);
        lines.add("");
        lines.add("See whether it serves, and send a message with the token of shop:");
        lines.add("  curl --cacert " + directory.ca() + " https://" + http.get(first) + "/readyz");
        lines.add("  curl --cacert " + directory.ca() + " -H \"Authorization: Bearer TOKEN\" -d hello https://"
                + http.get(first) + "/queues/orders/messages");
        return lines;
    }

    private boolean onOneMachine() {
        return raft.values().stream().map(HostPort::host).distinct().count() == 1;
    }

    private String start(String node, List<String> added) {
        HostPort address = java.util.Objects.requireNonNull(http.get(node));
        boolean local = address.host().equals("localhost")
                || address.host().startsWith("127.")
                || address.host().equals("::1");
        String bootstrapFlags = added.size() == raft.size()
                ? "-members="
                        + raft.entrySet().stream()
                                .map(member -> member.getKey() + "=" + member.getValue())
                                .collect(Collectors.joining(","))
                : "-raddr=" + raft.get(node) + " -paddr="
                        + http.entrySet().stream()
                                .filter(member -> !added.contains(member.getKey()))
                                .findFirst()
                                .orElseThrow()
                                .getValue();
        return "queue -id=%s %s -haddr=%s -tls=%s -access=%s"
                .formatted(
                        node,
                        bootstrapFlags,
                        local ? address : ":" + address.port(),
                        directory.file(node),
                        Settings.DEFAULT_ACCESS);
    }
}
