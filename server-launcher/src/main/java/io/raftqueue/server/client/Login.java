package io.raftqueue.server.client;

import io.raftqueue.internal.text.AsciiFile;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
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
 * How this program speaks to a node over HTTP.
 *
 * @param ca whose certificates it accepts; null for those that Java accepts
 * @param token what it shows; null for nothing
 * @param https false to speak without TLS
 */
public record Login(@Nullable Path ca, @Nullable String token, boolean https) {
    public static final Login NONE = new Login(null, null);

    /** Speaks https if there is a CA. */
    public Login(@Nullable Path ca, @Nullable String token) {
        this(ca, token, ca != null);
    }

    /** A variable and no flag, because everybody on a machine sees the flags of its processes. */
    public static final String TOKEN = "RAFTQUEUE_TOKEN";

    /** The flags for it, of all commands that speak to a node. */
    public static final class Flags {
        @Option(
                names = {"-ca", "--ca"},
                paramLabel = "FILE",
                description = "Speak https, and trust this CA: the ca.pem that \"queue certs\" wrote."
                        + " Default: that of -tls.")
        public @Nullable String ca;

        @Option(
                names = {"-token-file", "--token-file"},
                paramLabel = "FILE",
                description = "File with the token to show to another node. " + TOKEN + " may have the token itself.")
        public @Nullable String tokenFile;

        /**
         * What the flags and the environment say.
         *
         * @param ownCertificates of the node that is started; null for none
         * @throws CommandFailure if the token cannot be read
         */
        public Login read(Map<String, String> environment, @Nullable Path ownCertificates) {
            Path ca = Given.file(Given.text("ca", this.ca, environment, ""));
            return new Login(ca == null ? ownCertificates : ca, token(environment));
        }

        private @Nullable String token(Map<String, String> environment) {
            var given = Given.text("token-file", tokenFile, environment, "");
            Path file = Given.file(given);
            String token;
            try {
                token = bare(
                        file == null ? environment.getOrDefault(TOKEN, "") : AsciiFile.text(Files.readAllBytes(file)));
            } catch (IOException e) {
                throw CommandFailure.runtime(given.source() + "=" + given.value() + " cannot be read (" + e
                        + "): give a file with a token, as \"queue token NAME ROLES > FILE\" writes it");
            }
            if (!token.matches("[!-~]*")) {
                throw CommandFailure.runtime(
                        (file == null ? TOKEN : given.source() + "=" + given.value())
                                + " has more than a token: it is one line without blanks, as \"queue token NAME ROLES\" prints it");
            }
            return token.isEmpty() ? null : token;
        }

        /** Files of variables may have quotes around a value. */
        private static String bare(String text) {
            return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
        }
    }

    /** The context for https; null to speak without TLS. */
    @Nullable
    SSLContext context() {
        if (!https) {
            return null;
        }
        try {
            if (ca == null) {
                return SSLContext.getDefault();
            }
            Path ofFolder = ca.resolve("ca.pem"); // as "queue certs" calls it; others say ca.crt
            return Trust.in(!Files.isDirectory(ca) ? ca : Files.exists(ofFolder) ? ofFolder : ca.resolve("ca.crt"));
        } catch (IOException | GeneralSecurityException | IllegalStateException e) {
            throw CommandFailure.runtime("the CA in " + ca + " cannot be used: " + CommandFailure.oneLine(e)
                    + ": give -ca the ca.pem that \"queue certs\" wrote");
        }
    }
}
