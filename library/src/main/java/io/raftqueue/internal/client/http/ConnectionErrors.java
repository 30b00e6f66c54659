package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.text.Causes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import javax.net.ssl.SSLException;

/** Explains why a request got no response, and how to fix it. */
public final class ConnectionErrors {
    private static final String NO_TLS = "unrecognized ssl message";

    private ConnectionErrors() {}

    /**
     * Describes a failure of a {@link ConnectionPool}.
     *
     * @param trust a hint on how to trust another CA
     * @param plain a hint on how to connect without HTTPS
     */
    public static String reason(IOException failure, String trust, String plain) {
        if (failure instanceof SSLException || failure.getCause() instanceof SSLException) {
            return tlsReason(failure, trust, plain);
        } else if (failure instanceof NotSentException) {
            return Causes.oneLine(failure);
        } else if (failure instanceof SocketTimeoutException) {
            return "no response in time";
        }
        return "incomplete HTTP response, as from a proxy that truncates it, a Raft address, or an https-only "
                + "port: " + Causes.oneLine(failure);
    }

    private static String tlsReason(Throwable failure, String trust, String plain) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) {
                return "its certificate has expired (" + cause.getMessage()
                        + "): rerun the same \"queue certs\" command to renew it";
            } else if (cause instanceof CertificateNotYetValidException) {
                return "its certificate is not valid yet (" + cause.getMessage()
                        + "): correct the clock of this machine, or of the one that issued it";
            } else if (cause instanceof CertificateException && isNameMismatch(cause)) {
                return "its certificate is not for this name or address (" + Causes.oneLine(cause)
                        + "): use one that it lists, or add this one with \"queue certs\"";
            }
        }
        String message = Causes.oneLine(failure);
        if (message.contains("PKIX") || message.contains("unable to find valid certification path")) {
            return "its certificate is from an untrusted CA: " + trust;
        } else if (message.toLowerCase(Locale.ROOT).contains(NO_TLS)) {
            return "it speaks plain HTTP and not https: " + plain;
        }
        return "no https connection: " + message;
    }

    private static boolean isNameMismatch(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return message.startsWith("No subject alternative") || message.startsWith("No name matching");
    }
}
