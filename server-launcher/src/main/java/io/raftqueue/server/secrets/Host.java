package io.raftqueue.server.secrets;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/** A DNS name or an IP address in a certificate. */
public record Host(String name) {
    private static final Pattern DNS_NAME =
            Pattern.compile("(?=.{1,253}$)(\\*\\.)?[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?"
                    + "(\\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*");
    private static final Pattern IPV4 = Pattern.compile("[0-9.]+");

    /**
     * @throws IllegalArgumentException if the name is neither
     */
    public Host {
        boolean address = name.indexOf(':') >= 0 || IPV4.matcher(name).matches();
        if (address ? !isValidAddress(name) : !DNS_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("'" + name + "' is not a valid host name or IP address");
        }
    }

    private static boolean isValidAddress(String text) {
        try {
            return (text.indexOf(':') >= 0 || text.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}")) && parse(text).length > 0;
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Needs no DNS lookup, because the text is an address literal. */
    private static byte[] parse(String text) throws UnknownHostException {
        return InetAddress.getByName(text).getAddress();
    }

    boolean isAddress() {
        return name.indexOf(':') >= 0 || IPV4.matcher(name).matches();
    }

    /** Returns the address as 4 or 16 bytes. */
    byte[] address() {
        try {
            return parse(name);
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }
}
