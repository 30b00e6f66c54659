package io.raftqueue.server.client;

import io.raftqueue.internal.text.AsciiFile;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.secrets.Trust;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The TLS settings and credentials for HTTP requests to a node.
 *
 * @param ca the CA to trust; null for the JVM's trust store
 * @param token the bearer token; null for none
 * @param https false for plain HTTP
 */
public record ClientCredentials(@Nullable Path ca, @Nullable String token, boolean https) {
    public static final ClientCredentials NONE = new ClientCredentials(null, null);

    /** Uses https if a CA is given. */
    public ClientCredentials(@Nullable Path ca, @Nullable String token) {
        this(ca, token, ca != null);
    }

    /** An environment variable rather than a flag, because every user of a machine can see a process's arguments. */
    public static final String TOKEN = "RAFTQUEUE_TOKEN";

    /** The flags for these settings, shared by all commands that connect to a node. */
    public static final class Flags {
        @Option(
                names = {"-ca", "--ca"},
                paramLabel = "FILE",
                description = "Use https and trust this CA, such as the ca.pem written by \"queue certs\". Default: the"
                        + " CA of -tls.")
        public @Nullable String ca;

        @Option(
                names = {"-token-file", "--token-file"},
                paramLabel = "FILE",
                description = "File with the token for authenticating to another node. Alternatively, set " + TOKEN
                        + " to the token.")
        public @Nullable String tokenFile;

        /**
         * Reads the settings from the flags and the environment.
         *
         * @param ownCertificates the certificates of the node being started; null for none
         * @throws CommandFailure if the token cannot be read
         */
        public ClientCredentials read(Map<String, String> environment, @Nullable Path ownCertificates) {
            Path ca = OptionValue.file(OptionValue.text("ca", this.ca, environment, ""));
            return new ClientCredentials(ca == null ? ownCertificates : ca, token(environment));
        }

        private @Nullable String token(Map<String, String> environment) {
            var setting = OptionValue.text("token-file", tokenFile, environment, "");
            Path file = OptionValue.file(setting);
            String token;
            try {
                token = unquote(
                        file == null ? environment.getOrDefault(TOKEN, "") : AsciiFile.text(Files.readAllBytes(file)));
            } catch (IOException e) {
                throw CommandFailure.runtime(setting.source() + "=" + setting.value() + " cannot be read (" + e
                        + "): specify a file with a token, as written by \"queue token NAME ROLES > FILE\"");
            }
            if (!token.matches("[!-~]*")) {
                throw CommandFailure.runtime((file == null ? TOKEN : setting.source() + "=" + setting.value())
                        + " contains more than a token: expected one line without spaces, as "
                        + "printed by \"queue token NAME ROLES\"");
            }
            return token.isEmpty() ? null : token;
        }

        /** Strips the quotes that environment files may put around a value. */
        private static String unquote(String text) {
            return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
        }
    }

    /** Returns the TLS context, or null for plain HTTP. */
    @Nullable
    SSLContext context() {
        if (!https) {
            return null;
        }
        try {
            if (ca == null) {
                return SSLContext.getDefault();
            }
            Path caPem = ca.resolve("ca.pem"); // the name that "queue certs" uses; other tools use ca.crt
            return Trust.contextFor(!Files.isDirectory(ca) ? ca : Files.exists(caPem) ? caPem : ca.resolve("ca.crt"));
        } catch (IOException | GeneralSecurityException | IllegalStateException e) {
            throw CommandFailure.runtime("the CA in " + ca + " cannot be used: " + CommandFailure.oneLine(e)
                    + ": set -ca to the ca.pem written by \"queue certs\"");
        }
    }
}
