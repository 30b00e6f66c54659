package io.raftqueue.system.faults;

import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Forwards ports from this JVM into the namespaces of a lab. A JVM cannot enter another network namespace, but files
 * are shared by all. So each local loopback port is connected through a Unix socket to a small helper process in the
 * lab's hub, which connects to the node.
 */
final class PortForwarder implements AutoCloseable {
    private final Path socket;
    private final Process helper;
    private final Map<String, ServerSocketChannel> open = new HashMap<>();

    private PortForwarder(Path socket, Process helper) {
        this.socket = socket;
        this.helper = helper;
    }

    static PortForwarder open(List<String> hubPrefix) throws IOException {
        Path socket = Files.createTempDirectory("port-forwarder-").resolve("socket");
        Process helper = Namespaces.startJvm(hubPrefix, PortForwarder.class, socket.toString());
        var forwarder = new PortForwarder(socket, helper);
        if (helper.getInputStream().read() < 0) {
            forwarder.close();
            throw new IOException("the lab's port forwarder did not start with " + hubPrefix);
        }
        return forwarder;
    }

    /** Returns the loopback port that forwards to this address. */
    synchronized int localPortFor(String host, int port) throws IOException {
        String target = host + " " + port;
        ServerSocketChannel listener = open.get(target);
        if (listener == null) {
            listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            open.put(target, listener);
            serve(listener, caller -> forward(target));
        }
        return ((InetSocketAddress) listener.getLocalAddress()).getPort();
    }

    private SocketChannel forward(String target) throws IOException {
        SocketChannel inside = SocketChannel.open(UnixDomainSocketAddress.of(socket));
        ByteBuffer line = ByteBuffer.wrap((target + "\n").getBytes(StandardCharsets.UTF_8));
        while (line.hasRemaining()) {
            inside.write(line);
        }
        return inside;
    }

    private interface Dial {
        SocketChannel dial(SocketChannel caller) throws IOException;
    }

    /** An error ends only one connection or the listener, which both ends notice as on a real network. */
    private static void serve(ServerSocketChannel listener, Dial dial) {
        FaultProxy.startDaemon(() -> {
            while (listener.isOpen()) {
                SocketChannel caller = listener.accept();
                FaultProxy.startDaemon(() -> {
                    try (caller;
                            SocketChannel callee = dial.dial(caller)) {
                        FaultProxy.startDaemon(() -> copy(callee, caller));
                        copy(caller, callee);
                    }
                });
            }
        });
    }

    /** Copies until either end closes, then closes both. */
    private static void copy(SocketChannel from, SocketChannel to) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(16 * 1024);
        try (from;
                to) {
            while (from.read(bytes) >= 0) {
                bytes.flip();
                while (bytes.hasRemaining()) {
                    to.write(bytes);
                }
                bytes.clear();
            }
        }
    }

    @Override
    public synchronized void close() {
        helper.destroyForcibly();
        try {
            for (ServerSocketChannel listener : open.values()) {
                listener.close();
            }
            TestFiles.delete(socket.getParent());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs the helper in the hub. It exits with its parent JVM, which holds the other end of its standard input. */
    public static void main(String[] arguments) throws IOException {
        var listener =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(arguments[0]));
        serve(listener, PortForwarder::dial);
        System.out.println();
        while (System.in.read() >= 0) {
            // only waits for the end of input
        }
    }

    private static SocketChannel dial(SocketChannel caller) throws IOException {
        var line = new StringBuilder();
        ByteBuffer one = ByteBuffer.allocate(1);
        while (caller.read(one.clear()) > 0 && one.get(0) != '\n') {
            line.append((char) one.get(0));
        }
        String[] target = line.toString().split(" ", -1);
        return SocketChannel.open(new InetSocketAddress(target[0], Integer.parseInt(target[1])));
    }
}
