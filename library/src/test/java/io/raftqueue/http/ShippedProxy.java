package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.ReverseProxy;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;

/** Starts the real programs with the server's proxy configurations. Only addresses, paths and the user differ. */
final class ShippedProxy {
    static final String NGINX = "nginx.conf";
    static final String HAPROXY = "haproxy.cfg";

    private ShippedProxy() {}

    static String configuration(String file) throws IOException {
        return Files.readString(Path.of("../server-launcher/dist", file));
    }

    /** Starts an HTTPS server with the certificate that the configurations expect of the node with this number, from 1 to 3. */
    static HttpAdapter serve(RaftNode node, int number, Path directory) throws IOException {
        String host = "queue" + number + ".internal";
        Path pem = Https.AUTHORITY.issue(host, "queue.internal").writeTo(directory.resolve(host));
        return HttpAdapter.builder(node)
                .address("127.0.0.1:" + FreePorts.one())
                .tls(Tls.pem(pem))
                .start();
    }

    /** Starts the proxy for three loopback servers. Its clients can trust {@code raftqueue-ca.pem} in the directory. */
    static ReverseProxy start(String file, UnaryOperator<String> change, List<String> servers, Path directory)
            throws IOException {
        Https.AUTHORITY.issue("localhost").writeTo(directory.resolve("queue.pem"));
        Files.writeString(directory.resolve("raftqueue-ca.pem"), TestAuthority.pem(Https.AUTHORITY.certificate));
        int port = FreePorts.one();
        String configuration = change.apply(configuration(file))
                .replaceAll("/etc/(nginx|haproxy)", Matcher.quoteReplacement(directory.toString()))
                .replaceAll("(?m)^ +(user|group) haproxy$", "")
                .replace("log /dev/log", "log stderr")
                .replaceAll(" :?443 ", " 127.0.0.1:" + port + " ");
        for (int i = 0; i < servers.size(); i++) {
            String server = servers.get(i);
            configuration = configuration.replace(
                    "queue" + (i + 1) + ".internal:3000", "127.0.0.1" + server.substring(server.lastIndexOf(':')));
        }
        return file.equals(NGINX) ? ReverseProxy.nginx(port, configuration) : ReverseProxy.haproxy(port, configuration);
    }
}
