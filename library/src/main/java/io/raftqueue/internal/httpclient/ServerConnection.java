package io.raftqueue.internal.httpclient;

import io.raftqueue.internal.text.Causes;
import io.raftqueue.internal.text.HostPort;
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
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a server, through the JVM's HTTP proxy if one is configured. Used by one thread at a time; any
 * thread may close it.
 */
final class ServerConnection {
    private static final int CONNECT_MILLIS = 2_000;
    private static final int BUFFER_BYTES = 16 << 10;

    /** Bounds each write, because the JDK copies it into a native buffer that each thread retains. */
    private static final int CHUNK_BYTES = 128 << 10;

    private final HostPort server;
    private final String authority;
    private final SocketChannel channel = SocketChannel.open();
    private String prefix;
    private InputStream in = InputStream.nullInputStream();
    private OutputStream out = OutputStream.nullOutputStream();
    private volatile boolean timedOut;

    ServerConnection(ServerAddress address) throws IOException {
        this.server = address.hostPort();
        this.authority = address.authority();
        this.prefix = address.pathPrefix();
    }

    /**
     * Connects.
     *
     * @param tls null for plain HTTP
     * @param attempt selects one of the host's addresses, round-robin
     */
    void open(@Nullable SSLContext tls, int attempt) throws IOException {
        HostPort proxy = proxy(tls == null ? "http" : "https");
        Socket socket = channel.socket();
        socket.setTcpNoDelay(true);
        try {
            List<InetSocketAddress> all = (proxy == null ? server : proxy).resolveAll(0);
            socket.connect(all.get(Math.floorMod(attempt, all.size())), CONNECT_MILLIS);
        } catch (IOException e) {
            throw proxy == null ? e : new ConnectException("proxy " + proxy + " is unreachable: " + Causes.oneLine(e));
        }
        if (channel.getLocalAddress().equals(channel.getRemoteAddress())) {
            // TCP self-connect: the OS chose the server's port as the local port. Reset, so that a node can bind it
            // immediately.
            socket.setSoLinger(true, 0);
            throw new ConnectException("connection refused");
        }
        if (tls != null) {
            if (proxy != null) {
                tunnel(socket, proxy);
            }
            socket = startTls(socket, tls);
        } else if (proxy != null) {
            prefix = "http://" + authority + prefix;
        }
        in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
        out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
    }

    private @Nullable HostPort proxy(String scheme) {
        ProxySelector selector = ProxySelector.getDefault();
        List<Proxy> all = selector == null ? List.of() : selector.select(URI.create(scheme + "://" + server));
        return !all.isEmpty()
                        && all.get(0).type() == Proxy.Type.HTTP
                        && all.get(0).address() instanceof InetSocketAddress address
                ? new HostPort(address.getHostString(), address.getPort())
                : null;
    }

    private void tunnel(Socket socket, HostPort proxy) throws IOException {
        var connect = new HttpRequest("CONNECT", server.toString(), List.of(), new byte[0]);
        socket.getOutputStream().write(connect.head("", server.toString()).getBytes(StandardCharsets.US_ASCII));
        int status = ResponseHead.read(socket.getInputStream()).status();
        if (status >= 300) {
            throw new ConnectException("proxy " + proxy + " responds with HTTP " + status
                    + ": allow this server in the proxy, or add the server to http.nonProxyHosts");
        }
    }

    private Socket startTls(Socket plain, SSLContext tls) throws IOException {
        var socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, server.host(), server.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    private byte[] head(HttpRequest request) {
        return request.head(prefix, authority).getBytes(StandardCharsets.US_ASCII);
    }

    ResponseHead exchange(HttpRequest request) throws IOException {
        byte[] body = request.body();
        try {
            out.write(head(request));
            for (int from = 0; from < body.length; from += CHUNK_BYTES) {
                out.write(body, from, Math.min(CHUNK_BYTES, body.length - from));
            }
            out.flush();
        } catch (IOException writeFailure) {
            ResponseHead early =
                    ResponseHead.read(in); // the server may have sent an early response; if not, this fails too
            return new ResponseHead(early.status(), false, early.headers());
        }
        return ResponseHead.read(in);
    }

    InputStream input() {
        return in;
    }

    /** Sets the timeout of subsequent reads. */
    void setReadTimeout(int millis) {
        try {
            channel.socket().setSoTimeout(millis);
        } catch (SocketException closed) {
            // the next read reports it
        }
    }

    /**
     * Whether nothing, not even end of stream, has arrived since the last response. Checked before reuse, because the
     * outcome of a request sent on a closed connection would be unknown.
     */
    boolean isReusable() {
        try {
            channel.configureBlocking(false);
            boolean quiet = channel.read(ByteBuffer.allocate(1)) == 0;
            channel.configureBlocking(true);
            return quiet && in.available() == 0;
        } catch (IOException ended) {
            return false;
        }
    }

    /** Closes the connection because its request timed out. */
    void timeOut() {
        timedOut = true;
        close();
    }

    /** Returns the failure, or a timeout exception if a timeout caused it. */
    IOException translate(IOException failure) {
        return timedOut ? new SocketTimeoutException("no complete response in time") : failure;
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
