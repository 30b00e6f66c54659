package io.raftqueue.internal.tls;

import io.raftqueue.Tls;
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
 * The certificates of a running node or HTTP server as they are now. Changed files are read again; bad ones are refused
 * in the log, and the old certificates stay. Thread-safe.
 */
public final class NodeTls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);
    private static final long LOOK_SECONDS = 1;
    private static final long ASK_SECONDS = 10;
    private static final long WARNING_DAYS = 30;

    /** The protocol of the connection for data, and that of the other one. */
    private static final String DATA = "raftqueue-data";

    private static final String REST = "raftqueue";

    private final Tls tls;
    /** The id of the member, empty until it is known; null for a server that speaks to clients alone. */
    private volatile @Nullable String member;

    private volatile Predicate<String> lockedOut = id -> false;

    /** The connections to other members that were let in, and may have to end. */
    private final Set<TlsConnection> open = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService looks;
    private volatile Credentials now;

    /** What was read, and what was found at the last look. Only used by the thread that looks. */
    private @Nullable Map<Path, byte[]> read;

    private @Nullable Map<Path, byte[]> seen;
    private @Nullable String refused;

    private int refusals;
    /** The number of days at the last warning. */
    private long warnedAt = Long.MAX_VALUE;

    private NodeTls(Tls tls, @Nullable String member) {
        this.tls = tls;
        this.member = member;
        Path path = tls.path();
        if (path != null) {
            read = new PemFiles(path).contents();
            seen = read;
            now = ofFiles(new PemFiles(path), read);
        } else {
            now = ofApplication(Objects.requireNonNull(tls.context()).get());
        }
        looks = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "raftqueue-tls");
            thread.setDaemon(true);
            return thread;
        });
        long pause = path != null ? LOOK_SECONDS : ASK_SECONDS;
        var unused = looks.scheduleWithFixedDelay(this::look, pause, pause, TimeUnit.SECONDS);
    }

    /**
     * Reads the certificates of a member, which others must accept.
     *
     * @param id its id, or empty if only its directory knows it: then call {@link #isMember} later
     * @throws IllegalStateException with the cause and the cure
     */
    public static NodeTls ofMember(Tls tls, String id) {
        return new NodeTls(tls, id);
    }

    /**
     * The node has this id, and its certificate must name it.
     *
     * @throws IllegalStateException with the cause and the cure
     */
    public void isMember(String id) {
        if (!id.equals(member)) {
            member = id;
            now = tls.path() != null
                    ? ofFiles(new PemFiles(tls.path()), new PemFiles(tls.path()).contents())
                    : ofApplication(now.members());
        }
    }

    /**
     * Reads the certificate of a server for clients. It may be of any authority, and need not name one.
     *
     * @throws IllegalStateException with the cause and the cure
     */
    public static NodeTls ofServer(Tls tls) {
        return new NodeTls(tls, null);
    }

    /** For connections between members: both sides show a certificate. It changes, so ask for each connection. */
    public SSLContext members() {
        return now.members();
    }

    /** For clients, which need no certificate. It changes, so ask for each connection. */
    public SSLContext https() {
        return now.https();
    }

    /**
     * Lets nobody in any more whose certificate names one of these members, although it is still good: somebody else may
     * have its key. Those who are in have to leave within a second.
     *
     * @param refused asked by its id on any thread, so its answer may change
     */
    public void lockOut(Predicate<String> refused) {
        lockedOut = refused;
    }

    /** Whether plain connections are accepted, too. */
    public boolean prefers() {
        return tls.prefers();
    }

    /** Whole days until the own certificate, or one between it and its authority, expires; negative afterwards. */
    public long daysLeft() {
        return Math.floorDiv(Duration.between(Instant.now(), now.expiresAt()).toMillis(), TimeUnit.DAYS.toMillis(1));
    }

    /**
     * Makes a connection to another member secure.
     *
     * @param data whether it is for data
     * @param millis the most time for it
     * @throws IOException with the cause and the cure, if one side refuses the other
     */
    public TlsConnection connect(Socket socket, boolean data, int millis) throws IOException {
        Credentials own = now;
        SSLEngine engine = own.members().createSSLEngine();
        engine.setUseClientMode(true);
        String[] protocol = {data ? DATA : REST};
        try {
            return agree(own, engine, socket, socket.getInputStream(), protocol, millis);
        } catch (EOFException | SocketException e) {
            throw new IOException("it ends the handshake at once: start that node with its certificate, too", e);
        }
    }

    /**
     * As {@link #connect}, for a connection that another member began.
     *
     * @param in the bytes of the socket from the first one on
     */
    public TlsConnection accept(Socket socket, InputStream in, int millis) throws IOException {
        Credentials own = now;
        SSLEngine engine = own.members().createSSLEngine();
        engine.setUseClientMode(false);
        return agree(own, engine, socket, in, new String[] {DATA, REST}, millis);
    }

    private TlsConnection agree(
            Credentials own, SSLEngine engine, Socket socket, InputStream in, String[] protocols, int millis)
            throws IOException {
        SSLParameters rules = engine.getSSLParameters();
        rules.setProtocols(new String[] {"TLSv1.3"});
        rules.setApplicationProtocols(protocols);
        if (!engine.getUseClientMode()) {
            rules.setNeedClientAuth(true);
        }
        engine.setSSLParameters(rules);
        TlsConnection connection = new TlsConnection(engine, socket, in);
        connection.handshake(millis);
        letIn(connection, own);
        open.add(connection);
        if (!own.equals(now)) {
            endRefused(true); // the certificates changed meanwhile
        }
        return connection;
    }

    private void letIn(TlsConnection connection, Credentials own) throws IOException {
        MemberTrust trust = Objects.requireNonNull(own.trust(), "a server for clients has no members");
        try {
            connection.belongsTo(trust.members(connection.chain(), connection.isOfClient()));
        } catch (CertificateException e) {
            throw new SSLHandshakeException(e.getMessage());
        }
        if (connection.isOf(lockedOut)) {
            throw new SSLHandshakeException("the certificate for " + connection.owner()
                    + " is locked out: give that node a new id and a certificate for it, or take back the line that"
                    + " refuses it");
        }
    }

    /**
     * Ends the connections of those who would not be let in now. They connect again when they have what it takes.
     *
     * @param all whether to verify all again, and not only those that have expired
     */
    private void endRefused(boolean all) {
        open.removeIf(connection -> !connection.isOpen());
        for (TlsConnection connection : open) {
            try {
                if (all || connection.isExpired() || connection.isOf(lockedOut)) {
                    letIn(connection, now);
                }
            } catch (IOException e) {
                LOG.info("the connection with {} ends: {}", connection.owner(), e.getMessage());
                connection.close();
            }
        }
    }

    /** Why the other side refused a connection, or was refused, for people. */
    public String reason(IOException e) {
        String text = e.getMessage() == null ? e.toString() : e.getMessage();
        if (text.contains("Empty client certificate chain")) {
            return "it shows no certificate: start that node with its own";
        } else if (text.contains("protocol") && text.contains("TLSv1.2")) {
            return "it speaks an older TLS (" + text + "): members speak TLS 1.3";
        } else if (!text.contains("fatal alert")) {
            return text;
        }
        X509Certificate own = now.own();
        return "it refuses the certificate of this node, which is signed by "
                + own.getIssuerX500Principal().getName() + ", for " + MemberTrust.text(MemberName.of(own))
                + " and valid until " + own.getNotAfter().toInstant() + " (" + text
                + "): see its log, and use certificates of one authority and cluster on all members";
    }

    private void warn() {
        long days = daysLeft();
        if (days <= WARNING_DAYS && days != warnedAt) {
            warnedAt = days;
            LOG.warn(
                    "the certificate of {} {} at {}: put a new one in its place, which is read without a restart",
                    tls,
                    days < 0 ? "expired" : "expires in " + days + " days,",
                    now.expiresAt());
        }
    }

    private void look() {
        try {
            warn();
            endRefused(false);
            Credentials next = tls.path() != null ? changed(new PemFiles(tls.path())) : changedByApplication();
            if (next != null) {
                now = next;
                endRefused(true);
                LOG.info("{}: read again, the certificate is valid for {} days", tls, daysLeft());
            }
            refused = null;
            refusals = 0;
        } catch (RuntimeException | Error e) { // whatever it is: otherwise this would be the last look
            // The first time, somebody may be replacing the files just now.
            String why = e instanceof IllegalStateException ? e.getMessage() : e.toString();
            refusals = Objects.equals(refused, why) ? refusals + 1 : 1;
            refused = why;
            if (refusals == 2) {
                LOG.error("the new certificates are refused, and the old ones stay: {}", refused);
            }
        }
    }

    /** New files count once they were the same at two looks, because somebody may still write them. */
    private @Nullable Credentials changed(PemFiles files) {
        Map<Path, byte[]> found = files.contents();
        boolean settled = PemFiles.same(seen, found);
        seen = found;
        if (!settled || PemFiles.same(read, found)) {
            return null;
        }
        Credentials next = ofFiles(files, found);
        read = found;
        return next;
    }

    private @Nullable Credentials changedByApplication() {
        SSLContext context = Objects.requireNonNull(tls.context()).get();
        if (context == now.members()) {
            return null;
        }
        Credentials next = ofApplication(context);
        if (next.chain().equals(now.chain())) {
            now = next; // many applications make a new context at each call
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
            return accepted(new Credentials(chain, context, context, new MemberTrust(null, chain.get(0), member)));
        } catch (SSLException | GeneralSecurityException e) {
            throw unusable(e);
        }
    }

    private Credentials ofFiles(PemFiles files, Map<Path, byte[]> contents) {
        Credentials read = files.read(contents, member);
        try {
            if (read.trust() != null) {
                // This also loads all that a handshake needs. On a busy machine the first one would take too long.
                TrialHandshake.ofMembers(read.members());
            }
            return accepted(read);
        } catch (CertificateException | SSLException e) {
            throw unusable(e);
        }
    }

    /** Others with the same trust must let this node in. */
    private static Credentials accepted(Credentials read) throws CertificateException {
        if (read.trust() != null) {
            X509Certificate[] chain = read.chain().toArray(X509Certificate[]::new);
            read.trust().members(chain, true);
            read.trust().members(chain, false);
        }
        return read;
    }

    private IllegalStateException unusable(Exception e) {
        return new IllegalStateException(tls + " cannot be used: " + e.getMessage(), e);
    }

    /** Looks at the files no more. What was handed out goes on working. */
    @Override
    public void close() {
        looks.shutdownNow();
    }
}
