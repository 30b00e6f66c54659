package io.raftqueue.server.jmx;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.rmi.server.RMIServerSocketFactory;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * Creates TLS server sockets that use the current certificate for each connection. An instance equals itself, so RMI
 * serves the registry and the connections on the same port.
 */
record TlsServerSockets(Supplier<SSLContext> context) implements RMIServerSocketFactory {
    @Override
    public ServerSocket createServerSocket(int port) throws IOException {
        return new ServerSocket(port) {
            @Override
            public Socket accept() throws IOException {
                Socket plain = super.accept();
                try {
                    // The handshake happens on the first read, on the connection's thread.
                    var tls = (SSLSocket) context.get()
                            .getSocketFactory()
                            .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
                    tls.setUseClientMode(false);
                    return tls;
                } catch (IOException | RuntimeException e) {
                    plain.close();
                    throw e;
                }
            }
        };
    }
}
