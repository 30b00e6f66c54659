package io.raftqueue.internal.client.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.HostPort;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a server, through the JVM's HTTP proxy if one is configured. One thread at a time writes, and
 * one reads; any thread may close it.
 */
final class ServerConnection {
    private static final int CONNECT_MILLIS = 2_000;
    private static final int BUFFER_BYTES = PlainStreams.SMALL_BYTES;

    /** The type of a DNS name among the subject alternative names. */
    private static final Integer DNS_NAME = 2;

    /** Each write of this size counts as progress of an upload. */
    private static final int CHUNK_BYTES = 128 << 10;

    private final ServerAddress server;
    private final InetSocketAddress address;
    private final @Nullable HostPort proxy;
    private final SocketChannel channel = SocketChannel.open();
    private final ByteBuffer scratch = ByteBuffer.allocate(1);
    private final String authority;
    private String prefix;
    private InputStream in = InputStream.nullInputStream();
    private OutputStream out = OutputStream.nullOutputStream();
    private @Nullable IOException inputFailure;
    private int localPort;
    private volatile boolean timedOut;

    /** The timeout of the request in flight; null while the connection is idle. */
    @GuardedBy("this")
    private @Nullable RequestTimeout timeout;

    /** @param address the IP address of the proxy if there is one, and otherwise that of the server */
    ServerConnection(ServerAddress server, InetSocketAddress address, @Nullable HostPort proxy) throws IOException {
        this.server = server;
        this.address = address;
        this.proxy = proxy;
        this.authority = server.authority();
        this.prefix = server.pathPrefix();
    }

    InetSocketAddress address() {
        return address;
    }

    @Nullable
    HostPort proxy() {
        return proxy;
    }

    /**
     * Connects.
     *
     * @param tls null for plain HTTP
     */
    void open(@Nullable SSLContext tls, RequestTimeout requestTimeout) throws IOException {
        Socket socket = channel.socket();
        socket.setTcpNoDelay(true);
        requestTimeout.pause(); // connecting has its own timeout
        try {
            socket.connect(address, CONNECT_MILLIS);
        } catch (IOException e) {
            throw unreachable(proxy, e);
        }
        requestTimeout.awaitProgress();
        if (channel.getLocalAddress().equals(channel.getRemoteAddress())) {
            // TCP self-connect: the OS chose the server's port as the local port. A reset lets a node bind it at once.
            socket.setSoLinger(true, 0);
            throw new ConnectException("connection refused");
        }
        localPort = socket.getLocalPort();
        if (tls != null) {
            if (proxy != null) {
                tunnel(socket, proxy);
            }
            socket = startTls(socket, tls);
        } else if (proxy != null) {
            prefix = "http://" + authority + prefix;
        }
        in = new ReadBuffer(tls == null ? PlainStreams.input(channel) : socket.getInputStream());
        out = new BufferedOutputStream(
                tls == null ? PlainStreams.output(channel) : socket.getOutputStream(), BUFFER_BYTES);
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // its superclass has one
    private static final class ReadBuffer extends BufferedInputStream {
        ReadBuffer(InputStream in) {
            super(in, BUFFER_BYTES);
        }

        /** A head is read byte by byte, and a lock for each would cost more than the rest of a small response. */
        @Override
        @SuppressWarnings("UnsynchronizedOverridesSynchronized") // one thread at a time reads
        public int read() throws IOException {
            return pos < count ? buf[pos++] & 0xff : super.read();
        }
    }

    /** Blames a failure to connect on the proxy, if there is one. */
    static IOException unreachable(@Nullable HostPort proxy, IOException failure) {
        return proxy == null
                ? failure
                : new ConnectException("proxy " + proxy + " is unreachable: " + Causes.oneLine(failure));
    }

    /** Returns the JVM's HTTP proxy for this server, or null. */
    static @Nullable HostPort proxyFor(ServerAddress server) {
        ProxySelector selector = ProxySelector.getDefault();
        String url = (server.https() ? "https://" : "http://") + server.hostPort();
        List<Proxy> all = selector == null ? List.of() : selector.select(URI.create(url));
        return !all.isEmpty()
                        && all.get(0).type() == Proxy.Type.HTTP
                        && all.get(0).address() instanceof InetSocketAddress address
                ? new HostPort(address.getHostString(), address.getPort())
                : null;
    }

    private void tunnel(Socket socket, HostPort proxy) throws IOException {
        String target = server.hostPort().toString();
        var connect = new HttpRequest("CONNECT", target, List.of(), new byte[0]);
        socket.getOutputStream().write(connect.head("", target).getBytes(StandardCharsets.US_ASCII));
        int status = ResponseHead.read(socket.getInputStream()).status();
        if (status >= 300) {
            throw new ConnectException("proxy " + proxy + " responds with HTTP " + status
                    + ": allow this server in the proxy, or add the server to http.nonProxyHosts");
        }
    }

    private Socket startTls(Socket plain, SSLContext tls) throws IOException {
        var socket = (SSLSocket) tls.getSocketFactory()
                .createSocket(plain, server.hostPort().host(), server.hostPort().port(), true);
        if (server.hostPort().host().contains("_")) {
            socket.startHandshake();
            checkExactName(socket, server.hostPort().host());
            return socket;
        }
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /**
     * The JDK's check rejects every name with an underscore, as Docker Compose makes them. This one accepts no
     * wildcards. The handshake has verified the certificate itself.
     */
    private static void checkExactName(SSLSocket socket, String host) throws SSLException {
        Collection<List<?>> names;
        try {
            names = ((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            throw new SSLException("the names in the server's certificate are malformed", e);
        }
        if (names == null
                || names.stream()
                        .noneMatch(
                                name -> name.get(0).equals(DNS_NAME) && host.equalsIgnoreCase((String) name.get(1)))) {
            throw new SSLHandshakeException("No subject alternative DNS name matching " + host + " found.");
        }
    }

    private byte[] head(HttpRequest request) {
        return request.head(prefix, authority).getBytes(StandardCharsets.US_ASCII);
    }

    ResponseHead exchange(HttpRequest request, RequestTimeout requestTimeout) throws IOException {
        byte[] body = request.body();
        try {
            requestTimeout.awaitProgress();
            out.write(head(request));
            for (int from = 0; from < body.length; from += CHUNK_BYTES) {
                int length = Math.min(CHUNK_BYTES, body.length - from);
                requestTimeout.awaitWrite(from + length);
                out.write(body, from, length);
            }
            out.flush();
        } catch (IOException writeFailure) {
            // The server may have sent an early response; if not, this fails too.
            ResponseHead early = ResponseHead.read(in);
            return new ResponseHead(early.status(), false, early.headers());
        }
        requestTimeout.awaitHead(body.length);
        return ResponseHead.read(in);
    }

    /** Writes a request that fits into the socket's buffer. */
    void writeSmall(HttpRequest request) throws IOException {
        out.write(head(request));
        out.write(request.body());
        out.flush();
    }

    /** Blocks until there is something to read. If the connection fails instead, {@link #readHead} reports why. */
    void awaitInput() {
        try {
            in.mark(1);
            if (in.read() >= 0) {
                in.reset();
            }
        } catch (IOException e) {
            inputFailure = e;
        }
    }

    ResponseHead readHead() throws IOException {
        if (inputFailure != null) {
            throw inputFailure;
        }
        return ResponseHead.read(in);
    }

    int localPort() {
        return localPort;
    }

    InputStream input() {
        return in;
    }

    synchronized void setTimeout(@Nullable RequestTimeout requestTimeout) {
        timeout = requestTimeout;
    }

    synchronized @Nullable RequestTimeout timeout() {
        return timeout;
    }

    /**
     * Whether nothing, not even end of stream, has arrived since the last response. Checked before reuse, because the
     * outcome of a request sent on a closed connection would be unknown.
     */
    boolean isReusable() {
        try {
            channel.configureBlocking(false);
            boolean quiet = channel.read(scratch) == 0;
            channel.configureBlocking(true);
            return quiet && in.available() == 0;
        } catch (IOException ended) {
            return false;
        }
    }

    /** Closes the connection because this timeout expired, unless its request has completed meanwhile. */
    @SuppressWarnings("ReferenceEquality") // each request has its own instance
    synchronized void timeOut(RequestTimeout expired) {
        if (timeout == expired) {
            timedOut = true;
            close();
        }
    }

    /** Returns the failure, or a timeout exception if a timeout caused it. */
    IOException translate(IOException failure) {
        return timedOut ? new SocketTimeoutException("no progress in time") : failure;
    }

    /** Aborts any I/O in progress. Never blocks, and therefore sends no TLS close_notify. */
    void close() {
        try {
            channel.close();
        } catch (IOException e) {
            // the descriptor is released anyway
        }
    }
}
