package io.raftqueue.internal.httpclient;

import io.raftqueue.internal.text.Causes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import javax.net.ssl.SSLException;

/** Says in plain words why a request had no answer, and what to do. */
public final class NoAnswer {
    private static final String NO_TLS = "unrecognized ssl message";

    private NoAnswer() {}

    /**
     * The reason of a failure of a {@link ConnectionPool}.
     *
     * @param trust says how to trust another CA
     * @param plain says how to go without https
     */
    public static String reason(IOException failure, String trust, String plain) {
        if (failure instanceof SSLException || failure.getCause() instanceof SSLException) {
            return ofTls(failure, trust, plain);
        } else if (failure instanceof NotSentException) {
            return Causes.oneLine(failure);
        } else if (failure instanceof SocketTimeoutException) {
            return "no answer in time";
        }
        return "no whole HTTP answer, as from a proxy that cuts it, a Raft address, or a port for https only: "
                + Causes.oneLine(failure);
    }

    private static String ofTls(Throwable failure, String trust, String plain) {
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

    private static boolean isAboutName(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        return message.startsWith("No subject alternative") || message.startsWith("No name matching");
    }
}
