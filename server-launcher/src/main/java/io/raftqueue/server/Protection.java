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
 * What keeps strangers out of a node.
 *
 * @param tls null without -tls
 * @param access null without -access
 * @param jmxPort 0 without -jmx
 * @param login how this node speaks to the one at -paddr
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
                    jmx.source() + " needs -tls and -access, because it is for other machines; on this"
                            + " one, jconsole finds the process without it");
        }
        return new Protection(
                certificates == null ? null : prefers ? Tls.pem(certificates).prefer() : Tls.pem(certificates),
                Given.file(access),
                port(jmx),
                flags.login.read(environment, certificates));
    }

    /** The file of this node, also if only its folder was named, so that the line is the same on every node. */
    static @Nullable Path certificates(Given<String> tls, String id) {
        Path named = Given.file(tls);
        if (named != null && Files.exists(named.resolve(id + ".pem"))) {
            return named.resolve(id + ".pem");
        } else if (named != null && Files.exists(named.resolve("ca.pem"))) {
            throw CommandFailure.runtime(tls.source() + "=" + tls.value() + " has no " + id
                    + ".pem: copy that file there; \"queue certs -cluster=NAME " + id + "=HOST\" makes it");
        }
        return named;
    }

    private static boolean prefers(Given<String> mode, Given<String> tls) {
        boolean prefers = mode.value().equalsIgnoreCase("prefer");
        if (!prefers && !mode.value().equalsIgnoreCase("require")) {
            throw CommandFailure.usage(mode.source() + "=" + mode.value() + " is no mode: use prefer or require");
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
            throw CommandFailure.usage(
                    jmx.source() + "=" + jmx.value() + " is no port: use a number from 1 to 65535, such as 9010");
        }
        return Integer.parseInt(jmx.value());
    }

    /** Whether nobody reaches the Raft port without a certificate. */
    boolean closesRaft() {
        return tls != null && !tls.prefers();
    }
}
