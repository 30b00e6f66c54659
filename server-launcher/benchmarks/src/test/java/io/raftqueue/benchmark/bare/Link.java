package io.raftqueue.benchmark.bare;

import io.raftqueue.system.harness.DrivenJvm;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.function.Consumer;

/** A loopback connection that carries frames of a length and a body. */
final class Link {
    private static final int BUFFER_BYTES = 64 << 10;

    private final DataInputStream in;
    private final DataOutputStream out;

    private Link(Socket socket) throws IOException {
        socket.setTcpNoDelay(true);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES));
    }

    static Link connect(int port) throws IOException {
        return new Link(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    /** Waits for one connection, and then stops listening. */
    static Link accept(ServerSocket listener) throws IOException {
        try (listener) {
            return new Link(listener.accept());
        }
    }

    /** For one thread at a time. */
    void write(List<byte[]> bodies) throws IOException {
        for (byte[] body : bodies) {
            out.writeInt(body.length);
            out.write(body);
        }
        out.flush();
    }

    /** Returns where any thread can add bodies without waiting for the socket. */
    Batcher startWriter() {
        return Batcher.start("link writer", this::write);
    }

    void startReader(Consumer<byte[]> receiver) {
        new Thread(() -> read(receiver), "link reader").start();
    }

    private void read(Consumer<byte[]> receiver) {
        try {
            while (true) {
                byte[] body = new byte[in.readInt()];
                in.readFully(body);
                receiver.accept(body);
            }
        } catch (IOException e) {
            DrivenJvm.halt(e);
        }
    }
}
