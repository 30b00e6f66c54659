package io.raftqueue.server.client;

import io.raftqueue.RaftQueueClientBuilder;
import io.raftqueue.Tls;
import io.raftqueue.internal.base.text.TextFile;
import io.raftqueue.internal.base.tls.ClientTrust;
import io.raftqueue.internal.base.tls.Pem;
import io.raftqueue.internal.base.tls.TokenFile;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.secrets.Trust;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The TLS settings and credentials for HTTP requests to a node.
 *
 * @param ca the CA to trust; null for the JVM's trust store
 * @param token the bearer token; null for none
 * @param tokenFile the file that the token was read from, and is reread from when it changes; null for none
 * @param https false for plain HTTP
 */
public record ClientCredentials(
        @Nullable Path ca, @Nullable String token, @Nullable Path tokenFile, boolean https) {
    public static final ClientCredentials NONE = new ClientCredentials(null, null);

    /** Uses https if a CA is given. */
    public ClientCredentials(@Nullable Path ca, @Nullable String token) {
        this(ca, token, null, ca != null);
    }

    /** An environment variable rather than a flag, because every user of a machine can see a process's arguments. */
    public static final String TOKEN = "RAFTQUEUE_TOKEN";

    /** Appended to a node's rejection of the credentials. */
    public static final String REMEDY = "; pass the token with --token-file=FILE or in " + TOKEN;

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
            Path trusted = ca == null ? ownCertificates : ca;
            Path file = OptionValue.file(OptionValue.text("token-file", tokenFile, environment, ""));
            return new ClientCredentials(trusted, token(environment), file, trusted != null);
        }

        private @Nullable String token(Map<String, String> environment) {
            var setting = OptionValue.text("token-file", tokenFile, environment, "");
            Path file = OptionValue.file(setting);
            String token;
            try {
                token = TokenFile.unquote(file == null ? environment.getOrDefault(TOKEN, "") : TextFile.read(file));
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
    }

    /** Gives these credentials to a Java client. */
    void applyTo(RaftQueueClientBuilder builder) {
        builder.token(tokens());
        Tls tls = tls();
        if (tls != null) {
            builder.tls(tls);
        }
    }

    /** Returns the source of the token for each request. */
    Supplier<@Nullable String> tokens() {
        if (token != null && tokenFile != null && Files.isRegularFile(tokenFile)) { // a pipe can be read only once
            Supplier<String> latest = TokenFile.watch(tokenFile);
            return () -> latest.get();
        }
        return () -> token;
    }

    /** Returns the source of the TLS context for each connection, or null for plain HTTP. */
    @Nullable
    Supplier<SSLContext> contexts() {
        return https ? ClientTrust.of(tls()) : null;
    }

    /** Returns null for plain HTTP and for the JVM's trust store. */
    private @Nullable Tls tls() {
        if (!https || ca == null) {
            return null;
        }
        Path caPem = ca.resolve("ca.pem"); // the name that "queue certs" uses; other tools use ca.crt
        Path file = !Files.isDirectory(ca) ? ca : Files.exists(caPem) ? caPem : ca.resolve("ca.crt");
        try {
            if (Pem.certificatesIn(file).stream().anyMatch(certificate -> certificate.getBasicConstraints() >= 0)) {
                return Tls.trust(file);
            }
            SSLContext pinned = Trust.contextFor(file); // without a CA, its certificates are trusted directly
            return Tls.of(() -> pinned);
        } catch (IOException | GeneralSecurityException | IllegalStateException e) {
            throw CommandFailure.runtime("the CA in " + ca + " cannot be used: " + CommandFailure.oneLine(e)
                    + ": set -ca to the ca.pem written by \"queue certs\"");
        }
    }
}
