package io.raftqueue.internal.client.http;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The addresses of one cluster, without duplicates, and their common scheme.
 *
 * <p>An address is {@code http://host[:port][/prefix]}, {@code https://host[:port][/prefix]} or
 * {@code host:port[/prefix]}. A string may list several, separated by commas, semicolons or whitespace.
 */
public record ServerAddresses(List<ServerAddress> all, boolean https) {
    private static final int MAX_QUOTED_LENGTH = 300;

    /**
     * Parses the addresses of a Java client. An address without a scheme implies http, and schemes must not be mixed.
     *
     * @throws IllegalArgumentException with the problem and the remedy
     */
    public static ServerAddresses parse(List<String> servers) {
        List<ServerAddress> parsed = parseEach(servers, entry -> "server \"" + entry + "\"");
        boolean https = parsed.get(0).https();
        if (parsed.stream().anyMatch(address -> address.https() != https)) {
            throw new IllegalArgumentException(
                    "some servers have https and some http: use the same scheme for all of them");
        }
        return withScheme(parsed, https);
    }

    /**
     * Parses the value of a command-line option. All addresses use https if one of them does.
     *
     * @param option the option's name, for error messages
     * @param forceHttps whether to use https whatever the addresses say, as when a CA is given
     * @throws IllegalArgumentException with the problem and the remedy
     */
    public static ServerAddresses parseOption(String option, String value, boolean forceHttps) {
        List<ServerAddress> parsed = parseEach(List.of(value), entry -> "address " + option + "=" + entry);
        return withScheme(parsed, forceHttps || parsed.stream().anyMatch(ServerAddress::https));
    }

    private static ServerAddresses withScheme(List<ServerAddress> addresses, boolean https) {
        return new ServerAddresses(
                addresses.stream()
                        .map(address -> new ServerAddress(https, address.hostPort(), address.pathPrefix()))
                        .distinct()
                        .toList(),
                https);
    }

    private static List<ServerAddress> parseEach(List<String> lists, UnaryOperator<String> label) {
        List<ServerAddress> parsed = new ArrayList<>();
        for (String list : lists) {
            if (list == null) {
                throw new IllegalArgumentException(
                        "a server is null: set the variable or property that has its address, such as http://localhost:3000");
            }
            if (list.indexOf('@') >= 0) { // checked before splitting, because a password may contain a separator
                throw new IllegalArgumentException(
                        label.apply("...@" + quotable(list.substring(list.lastIndexOf('@') + 1)))
                                + " is malformed: it has a user name or password, but nodes authenticate by token: "
                                + "remove everything up to the @, and set a token");
            }
            for (String entry : list.split("[,;\\s]+", -1)) {
                try {
                    if (!entry.isEmpty()) {
                        parsed.add(ServerAddress.parse(entry));
                    }
                } catch (IllegalArgumentException e) {
                    throw new IllegalArgumentException(
                            label.apply(quotable(entry)) + " is malformed: " + e.getMessage(), e);
                }
            }
        }
        if (parsed.isEmpty()) {
            throw new IllegalArgumentException(
                    "there is no server address: set at least one, such as http://localhost:3000");
        }
        return parsed;
    }

    /** Omits a query or fragment, which may contain a secret. */
    private static String quotable(String entry) {
        return entry.substring(0, Math.min(MAX_QUOTED_LENGTH, entry.length())).replaceFirst("(?s)([?#]).+", "$1...");
    }
}
