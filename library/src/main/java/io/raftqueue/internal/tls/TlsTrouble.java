package io.raftqueue.internal.tls;

import io.raftqueue.internal.text.Causes;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import javax.net.ssl.SSLException;

/** Says in plain words why a server was not reached by https, and what to do. */
public final class TlsTrouble {
    private static final String NO_TLS = "unrecognized ssl message";

    private TlsTrouble() {}

    /**
     * The reason of a failed connection.
     *
     * @param trust says how to trust another CA
     * @param plain says how to go without https
     */
    public static String reason(Throwable failure, String trust, String plain) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) {
                return "its certificate has expired (" + cause.getMessage()
                        + "): the same \"queue certs\" line as before" + " renews it";
            } else if (cause instanceof CertificateNotYetValidException) {
                return "its certificate is not valid yet (" + cause.getMessage()
                        + "): correct the clock of this machine, or of the one that made it";
            } else if (cause instanceof CertificateException && isAboutName(cause)) {
                return "its certificate is not for this name or address (" + Causes.oneLine(cause)
                        + "): use one that it has, or add this one by \"queue certs\"";
            }
        }
        String message = Causes.oneLine(failure);
        if (message.contains("PKIX") || message.contains("unable to find valid certification path")) {
            return "its certificate is of another CA than those that are trusted: " + trust;
        } else if (message.toLowerCase(Locale.ROOT).contains(NO_TLS)) {
            return "it speaks plain HTTP and not https: " + plain;
        }
        return "no https connection: " + message;
    }

    /** Whether TLS is why a request failed. */
    public static boolean isCause(Throwable failure) {
        return failure instanceof SSLException || failure.getCause() instanceof SSLException;
    }

    private static boolean isAboutName(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return message.startsWith("No subject alternative") || message.startsWith("No name matching");
    }
}
