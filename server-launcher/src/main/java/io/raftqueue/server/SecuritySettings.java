package io.raftqueue.server;

import io.raftqueue.Tls;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The security settings of a node.
 *
 * @param tls null without -tls
 * @param access null without -access
 * @param jmxPort 0 without -jmx
 * @param login the credentials for the node at -paddr
 */
record SecuritySettings(@Nullable Tls tls, @Nullable Path access, int jmxPort, ClientCredentials login) {
    static final SecuritySettings NONE = new SecuritySettings(null, null, 0, ClientCredentials.NONE);

    /** @throws CommandFailure if the flags contradict each other, or a file cannot be read */
    static SecuritySettings of(Flags flags, Map<String, String> environment, String id) {
        OptionValue<String> tls = OptionValue.text("tls", flags.tls, environment, "");
        Path certificates = certificates(tls, id);
        boolean prefers = prefers(OptionValue.text("tls-mode", flags.tlsMode, environment, "require"), tls);
        OptionValue<String> access = OptionValue.text("access", flags.access, environment, "");
        OptionValue<String> jmx = OptionValue.text("jmx", flags.jmx, environment, "");
        if (!jmx.value().isEmpty() && (tls.value().isEmpty() || access.value().isEmpty())) {
            throw CommandFailure.usage(
                    jmx.source() + " needs -tls and -access because it allows remote connections; a local jconsole can "
                            + "attach without it");
        }
        return new SecuritySettings(
                certificates == null ? null : prefers ? Tls.pem(certificates).prefer() : Tls.pem(certificates),
                OptionValue.file(access),
                port(jmx),
                flags.login.read(environment, certificates));
    }

    /**
     * Returns this node's certificate file. The flag may name just the directory, so that all nodes can share one
     * command line.
     */
    static @Nullable Path certificates(OptionValue<String> tls, String id) {
        Path path = OptionValue.file(tls);
        if (path != null && Files.exists(path.resolve(id + ".pem"))) {
            return path.resolve(id + ".pem");
        } else if (path != null && Files.exists(path.resolve("ca.pem"))) {
            throw CommandFailure.runtime(tls.source() + "=" + tls.value() + " has no " + id
                    + ".pem: copy that file there; \"queue certs -cluster=NAME " + id + "=HOST\" creates it");
        }
        return path;
    }

    private static boolean prefers(OptionValue<String> mode, OptionValue<String> tls) {
        boolean prefers = mode.value().equalsIgnoreCase("prefer");
        if (!prefers && !mode.value().equalsIgnoreCase("require")) {
            throw CommandFailure.usage(
                    mode.source() + "=" + mode.value() + " is not a valid mode: use prefer or require");
        }
        if (prefers && tls.value().isEmpty()) {
            throw CommandFailure.usage(
                    mode.source() + "=prefer needs certificates: add -tls=FILE, which \"queue certs\" writes");
        }
        return prefers;
    }

    private static int port(OptionValue<String> jmx) {
        if (jmx.value().isEmpty()) {
            return 0;
        }
        if (!jmx.value().matches("[0-9]{1,5}")
                || Integer.parseInt(jmx.value()) == 0
                || Integer.parseInt(jmx.value()) > 65_535) {
            throw CommandFailure.usage(jmx.source() + "=" + jmx.value()
                    + " is not a valid port: use a number from 1 to 65535, such as 9010");
        }
        return Integer.parseInt(jmx.value());
    }

    /** Whether the Raft port requires a certificate. */
    boolean securesRaft() {
        return tls != null && !tls.prefers();
    }
}
