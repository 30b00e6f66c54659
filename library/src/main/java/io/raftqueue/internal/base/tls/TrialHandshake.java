package io.raftqueue.internal.base.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * An in-memory handshake of a node with itself. It shows whether peers with the same trust settings would accept this
 * node, and it is the only way to learn the certificate of an application's SSLContext.
 */
final class TrialHandshake {
    private static final int ROUNDS = 50;

    private TrialHandshake() {}

    /** Returns the context's certificates, verified mutually as between members. */
    static List<X509Certificate> ofMembers(SSLContext context) throws SSLException {
        return certificates(context, context, true);
    }

    /** Returns the certificates that the context presents to clients, without verifying them. */
    static List<X509Certificate> ofServer(SSLContext context) throws GeneralSecurityException, SSLException {
        SSLContext trustAll = SSLContext.getInstance("TLS");
        trustAll.init(null, new TrustManager[] {new TrustsAll()}, null);
        return certificates(trustAll, context, false);
    }

    private static List<X509Certificate> certificates(
            SSLContext clientContext, SSLContext serverContext, boolean mutual) throws SSLException {
        SSLEngine client = clientContext.createSSLEngine("rehearsal", 1);
        client.setUseClientMode(true);
        SSLEngine server = serverContext.createSSLEngine();
        server.setUseClientMode(false);
        server.setNeedClientAuth(mutual);
        ByteBuffer toServer = buffer(client);
        ByteBuffer toClient = buffer(client);
        for (int i = 0; i < ROUNDS && !(isDone(client) && isDone(server)); i++) {
            step(client, toClient, toServer);
            step(server, toServer, toClient);
        }
        return Stream.of(client.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList();
    }

    private static ByteBuffer buffer(SSLEngine engine) {
        return ByteBuffer.allocate(4 * engine.getSession().getPacketBufferSize())
                .flip();
    }

    private static boolean isDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                && engine.getSession().isValid()
                && !"SSL_NULL_WITH_NULL_NULL".equals(engine.getSession().getCipherSuite());
    }

    /** Reads the pending input, runs the delegated tasks, and writes the response. */
    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        ByteBuffer discarded = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize());
        boolean progressed = true;
        while (progressed) {
            Runnable task = engine.getDelegatedTask();
            if (task != null) {
                task.run();
            } else if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP
                    || (!isDone(engine) && !in.hasRemaining())) {
                out.compact();
                progressed = engine.wrap(ByteBuffer.allocate(0), out).bytesProduced() > 0;
                out.flip();
            } else {
                progressed = in.hasRemaining() && engine.unwrap(in, discarded).bytesConsumed() > 0;
            }
        }
    }

    static final class TrustsAll extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, java.net.Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, java.net.Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
