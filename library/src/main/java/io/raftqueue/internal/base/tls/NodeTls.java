package io.raftqueue.internal.base.tls;

import io.raftqueue.Tls;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current certificates of a running node or HTTP server. Changed files are reloaded; invalid ones are logged and
 * rejected, and the old certificates stay in use. Thread-safe.
 */
public final class NodeTls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);
    private static final long FILE_CHECK_SECONDS = 1;
    static final long CONTEXT_CHECK_SECONDS = 10;

    /** The ALPN protocols of the bulk data connection and of the control connection. */
    private static final String DATA = "raftqueue-data";

    private static final String CONTROL = "raftqueue";

    private final Tls tls;
    /** The member's id, empty until it is known; null for a server that serves only clients. */
    private volatile @Nullable String member;

    private volatile Predicate<String> lockedOut = id -> false;

    /** The authenticated peer connections, which may have to be closed later. */
    private final Set<TlsConnection> open = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService reloader;
    private volatile Credentials current;

    /** Null if the application supplies the context. Confined to the reload thread, like {@link #reloadErrors}. */
    private final @Nullable ReloadableFiles<Credentials> files;

    private final ReloadErrors reloadErrors = new ReloadErrors(
            error -> LOG.error("the new certificates are rejected, and the old ones stay in use: {}", error));

    /** The days left at the last warning. */
    private long warnedDaysLeft = Long.MAX_VALUE;

    private NodeTls(Tls tls, @Nullable String member) {
        this.tls = tls;
        this.member = member;
        Path path = tls.path();
        if (path != null) {
            var pem = new PemFiles(path);
            var reloadable = new ReloadableFiles<Credentials>(pem::contents, contents -> ofFiles(pem, contents));
            files = reloadable;
            current = reloadable.load();
        } else {
            files = null;
            current = ofApplication(Objects.requireNonNull(tls.context()).get());
        }
        reloader = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raftqueue-tls"));
        long pause = path != null ? FILE_CHECK_SECONDS : CONTEXT_CHECK_SECONDS;
        var unused = reloader.scheduleWithFixedDelay(this::checkForChanges, pause, pause, TimeUnit.SECONDS);
    }

    /**
     * Loads a member's certificates, which its peers must accept.
     *
     * @param id its id, or empty if only its directory knows it: then call {@link #setMemberId} later
     * @throws IllegalStateException with the cause and the remedy
     */
    public static NodeTls ofMember(Tls tls, String id) {
        return new NodeTls(tls, id);
    }

    /**
     * Sets this node's id, which its certificate must name.
     *
     * @throws IllegalStateException with the cause and the remedy
     */
    public void setMemberId(String id) {
        if (!id.equals(member)) {
            member = id;
            current = tls.path() != null
                    ? ofFiles(new PemFiles(tls.path()), new PemFiles(tls.path()).contents())
                    : ofApplication(current.members());
        }
    }

    /**
     * Loads the certificate of a server for clients. It may be issued by any authority, and the files need not include
     * one.
     *
     * @throws IllegalStateException with the cause and the remedy
     */
    public static NodeTls ofServer(Tls tls) {
        return new NodeTls(tls, null);
    }

    /**
     * Returns the context for clients, which need no certificate. It changes on reload, so get it for each connection.
     */
    public SSLContext https() {
        return current.https();
    }

    /**
     * Rejects certificates that name one of these members even though they are valid, because their key may be
     * compromised. Existing connections are closed within a second.
     *
     * @param denied tests a member id; called on any thread, and its result may change
     */
    public void lockOut(Predicate<String> denied) {
        lockedOut = denied;
    }

    /** Whether plaintext connections are also accepted. */
    public boolean allowsPlaintext() {
        return tls.prefers();
    }

    /** Returns the whole days until the node's certificate or an intermediate one expires; negative afterwards. */
    public long daysLeft() {
        return Math.floorDiv(
                Duration.between(Instant.now(), current.expiresAt()).toMillis(), TimeUnit.DAYS.toMillis(1));
    }

    /** Whether the certificate should have been renewed by now. */
    public boolean isExpiring() {
        return Instant.now().isAfter(current.renewBy());
    }

    /**
     * Performs the TLS handshake on a connection to another member.
     *
     * @param data whether the connection is for bulk data
     * @param millis the handshake timeout
     * @throws IOException with the cause and the remedy, if either side rejects the other
     */
    public TlsConnection connect(Socket socket, boolean data, int millis) throws IOException {
        Credentials local = current;
        SSLEngine engine = local.members().createSSLEngine();
        engine.setUseClientMode(true);
        String[] protocol = {data ? DATA : CONTROL};
        try {
            return handshake(local, engine, socket, socket.getInputStream(), protocol, millis);
        } catch (EOFException | SocketException e) {
            throw new IOException(
                    "it closed the connection during the handshake: start that node with its certificate, too", e);
        }
    }

    /**
     * Like {@link #connect}, for a connection that another member opened.
     *
     * @param in the socket's input, from its first byte
     */
    public TlsConnection accept(Socket socket, InputStream in, int millis) throws IOException {
        Credentials local = current;
        SSLEngine engine = local.members().createSSLEngine();
        engine.setUseClientMode(false);
        return handshake(local, engine, socket, in, new String[] {DATA, CONTROL}, millis);
    }

    private TlsConnection handshake(
            Credentials local, SSLEngine engine, Socket socket, InputStream in, String[] protocols, int millis)
            throws IOException {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setApplicationProtocols(protocols);
        if (!engine.getUseClientMode()) {
            parameters.setNeedClientAuth(true);
        }
        engine.setSSLParameters(parameters);
        TlsConnection connection = new TlsConnection(engine, socket, in);
        connection.handshake(millis);
        authorize(connection, local);
        open.add(connection);
        if (!local.equals(current)) {
            closeUnauthorized(true); // the certificates changed meanwhile
        }
        return connection;
    }

    private void authorize(TlsConnection connection, Credentials local) throws IOException {
        MemberTrust trust = Objects.requireNonNull(local.trust(), "a server for clients has no members");
        try {
            connection.setPeerNames(trust.verifyMember(connection.chain(), connection.isPeerClient()));
        } catch (CertificateException e) {
            throw new SSLHandshakeException(e.getMessage());
        }
        if (connection.identifies(lockedOut)) {
            throw new SSLHandshakeException("the certificate for " + connection.peerNames()
                    + " is locked out: give that node a new id and a certificate for it, or remove the line"
                    + " that refuses it");
        }
    }

    /**
     * Closes the connections of peers that would no longer be accepted. They reconnect once they have a valid
     * certificate.
     *
     * @param all whether to verify all connections again, not only expired and locked-out ones
     */
    private void closeUnauthorized(boolean all) {
        open.removeIf(connection -> !connection.isOpen());
        for (TlsConnection connection : open) {
            try {
                if (all || connection.isExpired() || connection.identifies(lockedOut)) {
                    authorize(connection, current);
                }
            } catch (IOException e) {
                LOG.info("closing the connection with {}: {}", connection.peerNames(), e.getMessage());
                connection.close();
            }
        }
    }

    /** Returns a description for operators of why either side rejected a connection. */
    public String reason(IOException e) {
        String text = e.getMessage() == null ? e.toString() : e.getMessage();
        if (text.contains("Empty client certificate chain")) {
            return "it presents no certificate: start that node with its own";
        } else if (text.contains("protocol") && text.contains("TLSv1.2")) {
            return "it uses an older TLS (" + text + "): members use TLS 1.3";
        } else if (!text.contains("fatal alert")) {
            return text;
        }
        X509Certificate local = current.leaf();
        return "it rejects the certificate of this node, which is signed by "
                + local.getIssuerX500Principal().getName() + ", for " + MemberTrust.text(MemberName.of(local))
                + " and valid until " + local.getNotAfter().toInstant() + " (" + text
                + "): see its log, and use certificates of one authority and cluster on all members";
    }

    private void warnIfExpiring() {
        long days = daysLeft();
        if (!isExpiring()) {
            warnedDaysLeft = Long.MAX_VALUE;
        } else if (days != warnedDaysLeft) {
            warnedDaysLeft = days;
            LOG.warn(
                    "the certificate of {} {} at {}: replace it; the new one is loaded without a restart",
                    tls,
                    days < 0 ? "expired" : "expires in " + days + " days,",
                    current.expiresAt());
        }
    }

    private void checkForChanges() {
        try {
            warnIfExpiring();
            closeUnauthorized(false);
            Credentials next = files != null ? files.reloadIfSettled() : reloadFromApplication();
            if (next != null) {
                current = next;
                closeUnauthorized(true);
                LOG.info("{}: reloaded, the certificate is valid for {} days", tls, daysLeft());
            }
            reloadErrors.succeeded();
        } catch (RuntimeException | Error e) { // catch everything, or the scheduled task would be cancelled
            reloadErrors.failed(e);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private @Nullable Credentials reloadFromApplication() {
        SSLContext context = Objects.requireNonNull(tls.context()).get();
        if (context == current.members()) {
            return null;
        }
        Credentials next = ofApplication(context);
        if (next.chain().equals(current.chain())) {
            current = next; // many applications create a new context on each call
            return null;
        }
        return next;
    }

    private Credentials ofApplication(@Nullable SSLContext context) {
        if (context == null) {
            throw new IllegalStateException(
                    tls + " gave no SSLContext: return one with this node's key, certificate and trusted authorities");
        }
        try {
            if (member == null) {
                return new Credentials(TrialHandshake.ofServer(context), context, context, null);
            }
            List<X509Certificate> chain = TrialHandshake.ofMembers(context);
            return verifySelf(new Credentials(chain, context, context, new MemberTrust(null, chain.get(0), member)));
        } catch (SSLException | GeneralSecurityException e) {
            throw unusable(e);
        }
    }

    private Credentials ofFiles(PemFiles pem, Map<Path, byte[]> contents) {
        Credentials credentials = pem.read(contents, member);
        try {
            if (credentials.trust() != null) {
                // This also warms up the handshake code. On a busy machine the first real handshake would time out.
                TrialHandshake.ofMembers(credentials.members());
            }
            return verifySelf(credentials);
        } catch (CertificateException | SSLException e) {
            throw unusable(e);
        }
    }

    /** Verifies that peers with the same trust settings would accept this node. */
    private static Credentials verifySelf(Credentials credentials) throws CertificateException {
        if (credentials.trust() != null) {
            X509Certificate[] chain = credentials.chain().toArray(X509Certificate[]::new);
            credentials.trust().verifyMember(chain, true);
            credentials.trust().verifyMember(chain, false);
        }
        return credentials;
    }

    private IllegalStateException unusable(Exception e) {
        return new IllegalStateException(tls + " cannot be used: " + e.getMessage(), e);
    }

    /** Stops watching the files. Existing contexts and connections keep working. */
    @Override
    public void close() {
        reloader.shutdownNow();
    }
}
