package io.raftqueue.server;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.secrets.CertificateDirectory;
import io.raftqueue.server.secrets.Host;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Issues the certificates of a cluster and prints how to use them. */
@Command(
        name = "certs",
        customSynopsis = "queue certs -cluster=NAME ID=HOST[,HOST...] ...",
        description = "Issue a certificate for each node, valid for two years. Creates a CA if there is none. Run the "
                + "same command again to renew the certificates.",
        footer = {
            "",
            "ID is the node's -id. HOST is a DNS name or IP address that clients and other nodes connect " + "to.",
            "Each certificate is also valid for localhost. For nodes whose names change, the ID * issues any-node.pem,",
            "which is valid for every id.",
            "",
            "Exit codes: 0 on success; 1 if a file cannot be used; 2 on a usage error."
        })
final class CertsCommand implements Callable<Integer> {
    private static final List<Host> LOOPBACK_HOSTS =
            Stream.of("localhost", "127.0.0.1", "::1").map(Host::new).toList();
    private static final Duration CA_EXPIRY_WARNING = Duration.ofDays(730);

    @Option(
            names = {"-cluster", "--cluster"},
            paramLabel = "NAME",
            description = "Cluster name. The certificates are valid only in this cluster.")
    private String cluster = "";

    @Option(
            names = {"-dir", "--dir"},
            paramLabel = "DIR",
            description = "Certificate directory. Default: certs.")
    private String directory = "certs";

    @Parameters(arity = "0..*", paramLabel = "ID=HOST", description = "A node id and its host names or IP addresses.")
    private List<String> nodeArguments = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws GeneralSecurityException {
        Map<String, List<Host>> nodes = nodes(nodeArguments);
        String example = String.join(" ", nodeArguments.isEmpty() ? List.of("node01=queue1.internal") : nodeArguments);
        if (cluster.isBlank()) {
            throw CommandFailure.usage(
                    "-cluster is missing: choose a name for the cluster, as in queue certs -cluster=shop " + example);
        }
        if (!Name.isValid(cluster)) {
            throw CommandFailure.usage("-cluster=" + cluster
                    + " is not a valid name: use 1 to 128 of the letters A-Z a-z, digits, dot, dash and "
                    + "underscore");
        }
        if (nodes.isEmpty()) {
            throw CommandFailure.usage("no nodes specified: use queue certs -cluster=" + cluster + " " + example
                    + " node02=queue2.internal");
        }
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        Instant now = Instant.now();
        try {
            CertificateDirectory folder = CertificateDirectory.open(Path.of(directory), cluster, now);
            printAuthority(folder, now, out);
            var renewed = new ArrayList<String>();
            for (Map.Entry<String, List<Host>> node : nodes.entrySet()) {
                Optional<X509Certificate> previous = folder.certificate(node.getKey());
                X509Certificate issued = folder.issue(node.getKey(), node.getValue(), now);
                out.println("%s  %s, until %s%s"
                        .formatted(
                                folder.file(node.getKey()),
                                previous.isPresent() ? "renewed" : "new",
                                CertificateDirectory.expiryDate(issued),
                                previous.map(old -> "; the old one holds until " + CertificateDirectory.expiryDate(old))
                                        .orElse("")));
                if (previous.isPresent()) {
                    renewed.add(node.getKey());
                }
            }
            new NextSteps(folder, renewed).of(List.copyOf(nodes.keySet())).forEach(out::println);
            out.flush();
            return 0;
        } catch (IllegalStateException | IOException e) {
            throw CommandFailure.runtime("cannot issue certificates for " + cluster + ": " + CommandFailure.oneLine(e));
        }
    }

    private static void printAuthority(CertificateDirectory folder, Instant now, PrintWriter out) {
        X509Certificate ca = folder.caCertificate();
        if (folder.isNew()) {
            out.println(folder.ca() + "  the new CA, until " + CertificateDirectory.expiryDate(ca)
                    + ": clients need this file, and everybody may read it");
            out.println(
                    folder.caKey() + "  its key, which makes members: keep a copy, and keep it away from the nodes");
        } else if (ca.getNotAfter().toInstant().isBefore(now.plus(CA_EXPIRY_WARNING))) {
            out.println(folder.ca() + "  the CA ends on " + CertificateDirectory.expiryDate(ca)
                    + ", and all certificates with it: make a new one in another -dir before");
        }
    }

    /** Parses the node arguments. Also accepts the value of -members, whose ports are ignored. */
    private static Map<String, List<Host>> nodes(List<String> arguments) {
        var nodes = new LinkedHashMap<String, List<Host>>();
        List<Host> hosts = new ArrayList<>();
        for (String argument : arguments) {
            for (String part : argument.split("[,;\\s]+", -1)) {
                if (part.isEmpty()) { // trailing comma
                    continue;
                }
                int equals = part.indexOf('=');
                if (equals >= 0) {
                    String id = part.substring(0, equals);
                    if (!(Settings.isId(id) || id.equals(CertificateDirectory.ANY_NODE)) || id.equalsIgnoreCase("ca")) {
                        throw CommandFailure.usage("'" + id + "' is not a valid node id: write node01=queue1.internal");
                    }
                    hosts = new ArrayList<>();
                    if (nodes.put(id, hosts) != null) {
                        throw CommandFailure.usage(
                                id + " is listed twice: combine its hosts, as in " + id + "=queue1.internal,10.0.0.1");
                    }
                } else if (nodes.isEmpty()) {
                    throw CommandFailure.usage(
                            "'" + part + "' has no node id: put the -id first, as in node01=" + part);
                }
                hosts.add(host(part.substring(equals + 1)));
            }
        }
        for (List<Host> nodeHosts : nodes.values()) {
            LOOPBACK_HOSTS.stream()
                    .filter(loopback -> !nodeHosts.contains(loopback))
                    .forEach(nodeHosts::add);
        }
        return nodes;
    }

    private static Host host(String text) {
        String bare = text.replaceFirst("^([^:]+|\\[.*]):\\d+$", "$1").replaceFirst("^\\[(.*)]$", "$1");
        try {
            return new Host(bare);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(
                    e.getMessage() + ": write node01=queue1.internal or node01=queue1.internal,10.0.0.1");
        }
    }
}
