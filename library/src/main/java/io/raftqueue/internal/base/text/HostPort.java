package io.raftqueue.internal.base.text;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * An unresolved network address. Host names are resolved on each use, because DNS records may change.
 *
 * @param host name, IPv4 address, or IPv6 address without brackets; empty for all interfaces
 * @param port 0 for any free port
 */
public record HostPort(String host, int port) {
    /** A host name has at most 253 characters. */
    private static final int MAX_LENGTH = 300;

    public enum Use {
        /** An address to connect to, which needs a host and a port. */
        CONNECT,
        /** An address to listen on. An empty host means all interfaces. */
        BIND,
        /** Like {@link #BIND}, and port 0 means any free port. */
        BIND_ANY_PORT
    }

    /**
     * Parses {@code host:port} or {@code [IPv6]:port}.
     *
     * @throws IllegalArgumentException with the problem and the expected format, but not the purpose of the address
     */
    public static HostPort parse(String text, Use use) {
        int colon = text.lastIndexOf(':');
        String host = text.substring(0, Math.max(0, colon));
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        String bare = bracketed ? host.substring(1, host.length() - 1) : host;
        int port = port(text, colon + 1);
        if (colon < 0 || port < 0 || text.length() > MAX_LENGTH || !isHost(bare, bracketed)) {
            throw malformed(describeProblem(text));
        } else if (bracketed && bare.indexOf(':') < 0) {
            throw malformed("only an IPv6 address goes in brackets");
        } else if (port > 65_535 || (port == 0 && use != Use.BIND_ANY_PORT)) {
            throw malformed("the port must be 1 to 65535");
        } else if (bare.isEmpty() && use == Use.CONNECT) {
            throw malformed("it has no host, which others need to connect to it");
        }
        return new HostPort(bare, port);
    }

    /**
     * Like {@link #parse(String, Use)}, but the exception also names the address and its purpose.
     *
     * @param label the purpose of the address
     */
    public static HostPort parse(String label, String text, Use use) {
        try {
            return parse(text, use);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    label + " \"" + text.substring(0, Math.min(MAX_LENGTH, text.length())) + "\" is malformed: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Parses the port that starts at {@code from}. Returns -1 unless it consists of one to five digits. */
    private static int port(String text, int from) {
        int digits = text.length() - from;
        int port = 0;
        for (int i = from; i < text.length(); i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9 || digits > 5) {
                return -1;
            }
            port = port * 10 + digit;
        }
        return digits == 0 ? -1 : port;
    }

    private static boolean isHost(String host, boolean bracketed) {
        for (int i = 0; i < host.length(); i++) {
            char c = host.charAt(i);
            if (Character.isISOControl(c)
                    || Character.isWhitespace(c)
                    || "/[]@,=".indexOf(c) >= 0
                    || (c == ':' && !bracketed)) {
                return false;
            }
        }
        return true;
    }

    private static String describeProblem(String text) {
        if (text.length() > MAX_LENGTH) {
            return "it has " + text.length() + " characters";
        } else if (text.contains("://")) {
            return "leave the " + text.substring(0, text.indexOf("://") + 3) + " out";
        } else if (text.matches("(?s).*:[0-9]+[,;\\s].*:.*")) {
            return "give only one address here";
        } else if (text.indexOf(':') != text.lastIndexOf(':') && !text.startsWith("[")) {
            return "an IPv6 address goes in brackets";
        }
        return text.contains(":") ? "it is not host:port" : "it has no port";
    }

    private static IllegalArgumentException malformed(String reason) {
        return new IllegalArgumentException(reason + "; write it as localhost:3001 or [::1]:3001");
    }

    /**
     * Resolves the address now; a later call may give a different result. The result is unresolved if the host is
     * unknown. The JVM remembers that for 10 s, so a failed lookup is repeated as in {@link #resolveAll}.
     */
    public InetSocketAddress resolve() {
        InetSocketAddress address = host.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
        try {
            return address.isUnresolved()
                    ? resolveAll(ThreadLocalRandom.current().nextInt()).get(0)
                    : address;
        } catch (UnknownHostException stillUnknown) {
            return address;
        }
    }

    /**
     * Resolves all current addresses of the host, some of which may be unreachable.
     *
     * @param attempt incremented when the previous addresses failed. It varies the name's letter case to bypass the
     *     JVM's 30 s DNS cache, which is case-sensitive while DNS is not. A member that has moved is thus found
     *     immediately, without changing the application's JVM settings
     */
    public List<InetSocketAddress> resolveAll(int attempt) throws UnknownHostException {
        StringBuilder spelling = new StringBuilder(host);
        int bits = attempt;
        for (int i = 0; i < spelling.length() && bits != 0 && host.indexOf(':') < 0; i++) {
            char c = spelling.charAt(i);
            if (Character.isLetter(c) && c < 128) {
                if ((bits & 1) == 1) {
                    spelling.setCharAt(i, (char) (c ^ 0x20));
                }
                bits >>>= 1;
            }
        }
        InetAddress[] found;
        try {
            found = InetAddress.getAllByName(spelling.toString());
        } catch (UnknownHostException e) {
            found = InetAddress.getAllByName(host); // a hosts file may be case-sensitive
        }
        return Stream.of(found)
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
