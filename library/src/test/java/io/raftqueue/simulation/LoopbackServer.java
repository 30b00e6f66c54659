package io.raftqueue.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Accepts connections on a free loopback port, and serves each on its own thread. Thread-safe. */
final class LoopbackServer implements AutoCloseable {
    interface Handler {
        /**
         * Serves a connection, which is closed afterwards.
         *
         * @param number the number of the connection, starting at 0
         */
        void serve(int number, Socket client) throws IOException, InterruptedException;
    }

    private final ServerSocket listening;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    LoopbackServer() {
        try {
            listening = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void start(Handler handler) {
        FaultProxy.startDaemon(() -> {
            for (int next = 0; ; next++) {
                Socket client = listening.accept();
                int number = next;
                open.add(client);
                FaultProxy.startDaemon(() -> {
                    try (client) {
                        client.setTcpNoDelay(true);
                        handler.serve(number, client);
                    } finally {
                        open.remove(client);
                    }
                });
            }
        });
    }

    /** Connects to a loopback address that ends in {@code :port}. */
    static Socket connect(String address) throws IOException {
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /** Returns {@code host:port}. */
    String address() {
        return "localhost:" + listening.getLocalPort();
    }

    InetSocketAddress socketAddress() {
        return (InetSocketAddress) listening.getLocalSocketAddress();
    }

    int openConnections() {
        return open.size();
    }

    /** Closes all open connections. New ones are still accepted. */
    void cut() {
        for (Socket socket : open) {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void close() {
        try {
            listening.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        cut();
    }
}
