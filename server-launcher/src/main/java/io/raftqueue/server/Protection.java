package io.raftqueue.server;

import io.raftqueue.Tls;
import io.raftqueue.server.client.Login;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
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
record Protection(@Nullable Tls tls, @Nullable Path access, int jmxPort, Login login) {
    static final Protection NONE = new Protection(null, null, 0, Login.NONE);

    /** @throws CommandFailure if the flags contradict each other, or a file cannot be read */
    static Protection of(Flags flags, Map<String, String> environment, String id) {
        Given<String> tls = Given.text("tls", flags.tls, environment, "");
        Path certificates = certificates(tls, id);
        boolean prefers = prefers(Given.text("tls-mode", flags.tlsMode, environment, "require"), tls);
        Given<String> access = Given.text("access", flags.access, environment, "");
        Given<String> jmx = Given.text("jmx", flags.jmx, environment, "");
        if (!jmx.value().isEmpty() && (tls.value().isEmpty() || access.value().isEmpty())) {
            throw CommandFailure.usage(
                    jmx.source() + " needs -tls and -access because it allows remote connections; a local jconsole can "
                            + "attach without it");
        }
        return new Protection(
                certificates == null ? null : prefers ? Tls.pem(certificates).prefer() : Tls.pem(certificates),
                Given.file(access),
                port(jmx),
                flags.login.read(environment, certificates));
    }

    /**
     * Returns this node's certificate file. The flag may name just the directory, so that all nodes can share one
     * command line.
     */
    static @Nullable Path certificates(Given<String> tls, String id) {
        Path named = Given.file(tls);
        if (named != null && Files.exists(named.resolve(id + ".pem"))) {
            return named.resolve(id + ".pem");
        } else if (named != null && Files.exists(named.resolve("ca.pem"))) {
            throw CommandFailure.runtime(tls.source() + "=" + tls.value() + " has no " + id
                    + ".pem: copy that file there; \"queue certs -cluster=NAME " + id + "=HOST\" creates it");
        }
        return named;
    }

    private static boolean prefers(Given<String> mode, Given<String> tls) {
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

    private static int port(Given<String> jmx) {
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
    boolean closesRaft() {
        return tls != null && !tls.prefers();
    }
}
