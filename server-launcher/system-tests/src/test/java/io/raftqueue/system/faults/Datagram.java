package io.raftqueue.system.faults;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;

/**
 * Sends or receives one datagram between nodes of a lab. The receiver listens on port 3001 and reports an arrival on
 * standard output.
 */
final class Datagram {
    private Datagram() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments[0].equals("receive")) {
            receive(Integer.parseInt(arguments[1]));
        } else {
            String[] target = arguments[1].split(":", -1);
            send(new InetSocketAddress(target[0], Integer.parseInt(target[1])));
        }
    }

    private static void receive(int millis) throws IOException {
        try (var socket = new DatagramSocket(3001)) {
            socket.setSoTimeout(millis);
            System.out.println();
            System.in.readAllBytes(); // the timeout starts when the test closes stdin, after the send
            try {
                socket.receive(new DatagramPacket(new byte[1], 1));
                System.out.println("arrived");
            } catch (SocketTimeoutException e) {
                System.out.flush();
            }
        }
    }

    private static void send(InetSocketAddress target) throws IOException {
        try (var socket = new DatagramSocket()) {
            socket.send(new DatagramPacket(new byte[1], 1, target));
        }
    }
}
