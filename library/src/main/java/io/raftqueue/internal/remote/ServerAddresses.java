package io.raftqueue.internal.remote;

import io.raftqueue.internal.text.HostPort;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Server addresses and their common URL scheme. */
public record ServerAddresses(List<HostPort> all, boolean https) {
    /**
     * Parses {@code http://host:port}, {@code https://host:port} or {@code host:port}, which implies http. A string may
     * list several addresses separated by commas or whitespace, as in an environment variable.
     *
     * @throws IllegalArgumentException with the problem and the expected format
     */
    public static ServerAddresses parse(List<String> servers) {
        List<HostPort> parsed = new ArrayList<>();
        Set<String> schemes = new HashSet<>();
        for (String list : servers) {
            if (list == null) {
                throw new IllegalArgumentException(
                        "a server is null: set the variable or property that has its address, such as http://localhost:3000");
            }
            for (String entry : list.split("[,;\\s]+", -1)) {
                if (!entry.isEmpty()) {
                    schemes.add(scheme(entry));
                    parsed.add(address(entry));
                }
            }
        }
        if (parsed.isEmpty()) {
            throw new IllegalArgumentException(
                    "there is no server address: set at least one, such as http://localhost:3000");
        }
        if (schemes.size() > 1) {
            throw new IllegalArgumentException(
                    "some servers have https and some http: use the same scheme for all of them");
        }
        return new ServerAddresses(List.copyOf(parsed), schemes.contains("https"));
    }

    private static String scheme(String server) {
        int end = server.indexOf("://");
        String name = end < 0 ? "http" : server.substring(0, end).toLowerCase(Locale.ROOT);
        if (!name.equals("http") && !name.equals("https")) {
            throw new IllegalArgumentException("server \"" + server + "\" begins with neither http:// nor https://");
        }
        return name;
    }

    private static HostPort address(String server) {
        String bare = server.replaceFirst("^\\w+://", "").replaceFirst("/+$", "");
        return HostPort.parse("server", bare, HostPort.Use.CONNECT);
    }
}
