package io.raftqueue.internal.base.access;

import io.raftqueue.internal.base.text.Name;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One line of the access file: {@code shop sha256:HEX send,receive orders* rate=100/s}.
 *
 * @param hash the SHA-256 of the token, as 64 lower-case hex digits
 * @param queues queue name patterns, in which {@code *} matches any characters; empty for all queues and for node-wide
 *     operations
 * @param perMinute the maximum number of requests per minute; 0 for unlimited
 */
public record AccessLine(String name, String hash, Set<ClientRole> roles, List<String> queues, long perMinute) {
    private static final int MAX_QUOTE_LENGTH = 60;
    private static final String HASH = "sha256:";
    private static final String RATE = "rate=";
    private static final Pattern HEX = Pattern.compile("[0-9a-f]{64}");
    private static final Pattern RATE_VALUE = Pattern.compile("([0-9]{1,9})/(s|m)");
    private static final Pattern QUEUES = Pattern.compile("[A-Za-z0-9._*-]{1," + Name.MAX_LENGTH + "}");

    public AccessLine {
        roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
        queues = List.copyOf(queues);
    }

    /**
     * Parses the fields of a line. Throws an IllegalArgumentException that explains the error and the correct syntax.
     */
    static AccessLine parse(List<String> words) {
        String name = Name.checked("name", words.get(0));
        if (words.size() < 2) {
            throw new IllegalArgumentException("there is only a name: write NAME sha256:HEX ROLES, or let"
                    + " \"queue token NAME ROLES\" write it; \"NAME refused\" locks a member out");
        }
        String hash = hash(words.get(1));
        if (words.size() < 3) {
            throw new IllegalArgumentException(
                    "client " + name + " has no role: add send, receive, browse or admin, or several with commas");
        }
        Set<ClientRole> roles = EnumSet.noneOf(ClientRole.class);
        for (String role : words.get(2).split(",", -1)) {
            roles.add(ClientRole.parse(role));
        }
        var queues = new ArrayList<String>();
        long perMinute = 0;
        for (String word : words.subList(3, words.size())) {
            if (word.toLowerCase(Locale.ROOT).startsWith(RATE)) {
                perMinute = rate(word.substring(RATE.length()));
            } else if (queues.isEmpty()) {
                queues.addAll(queues(word));
            } else {
                throw new IllegalArgumentException("\"" + abbreviate(word) + "\" is one word too many: "
                        + (ClientRole.isRole(queues.get(0))
                                ? roleAdvice(words.get(2), queues.get(0))
                                : "separate queues with commas, such as orders*,mails"));
            }
        }
        return new AccessLine(name, hash, roles, queues.contains("*") ? List.of() : queues, perMinute);
    }

    /**
     * Returns a warning if the line probably has a space between two roles, and null otherwise. The line stays valid, because
     * a queue may have the name of a role.
     */
    @Nullable
    String warning() {
        String first = queues.isEmpty() ? "" : queues.get(0);
        return ClientRole.isRole(first) && Collections.frequency(queues, first) == 1
                ? "\"" + first + "\" is read as a queue, not as a role: " + roleAdvice(roleWords(), first)
                : null;
    }

    /** Says what to write if the word after the roles is a role too. */
    public static String roleAdvice(String roles, String word) {
        return "separate roles with commas, as in " + roles + "," + word + "; for a queue with that name, write " + word
                + "," + word;
    }

    private static String hash(String word) {
        String lower = word.toLowerCase(Locale.ROOT);
        if (lower.startsWith(HASH)
                && HEX.matcher(lower.substring(HASH.length())).matches()) {
            return lower.substring(HASH.length());
        } else if (lower.startsWith(HASH)) {
            throw new IllegalArgumentException("sha256: is followed by " + (word.length() - HASH.length())
                    + " characters: it takes the 64 hex digits that \"queue token\" writes");
        } else if (word.startsWith("rq_")) {
            // Neither the token nor its hash, which unmasks its access key, may end up in logs.
            throw new IllegalArgumentException("there is a token, and this file keeps only hashes: in its place, write "
                    + HASH + " and the digits that \"printf %s TOKEN | sha256sum\" prints");
        }
        throw new IllegalArgumentException(
                "the second word is not a hash: write NAME sha256:HEX ROLES, or let \"queue token NAME ROLES\" "
                        + "write it");
    }

    private static long rate(String value) {
        Matcher rate = RATE_VALUE.matcher(value);
        if (!rate.matches() || Long.parseLong(rate.group(1)) == 0) {
            throw new IllegalArgumentException("rate \"" + abbreviate(value)
                    + "\" is malformed: it must be a number of requests per second or minute, such as 100/s"
                    + " or 30/m");
        }
        return Long.parseLong(rate.group(1)) * (rate.group(2).equals("s") ? 60 : 1);
    }

    private static List<String> queues(String word) {
        List<String> patterns = List.of(word.split(",", -1));
        for (String pattern : patterns) {
            if (!QUEUES.matcher(pattern).matches()) {
                throw new IllegalArgumentException("queue \"" + abbreviate(pattern)
                        + "\" is malformed: it must be a name of A-Z a-z 0-9 . _ - in which * matches any "
                        + "characters");
            }
        }
        return patterns;
    }

    /** Whether the line lets its client use this queue. */
    boolean covers(String queue) {
        return queues.isEmpty() || queues.stream().anyMatch(pattern -> matches(pattern, queue));
    }

    /** Matches a glob without regular expressions, whose running time can explode with the number of stars. */
    private static boolean matches(String pattern, String name) {
        int at = 0;
        int star = -1;
        int retry = 0;
        int i = 0;
        while (i < name.length()) {
            if (at < pattern.length() && pattern.charAt(at) == '*') {
                star = at++;
                retry = i;
            } else if (at < pattern.length() && pattern.charAt(at) == name.charAt(i)) {
                at++;
                i++;
            } else if (star >= 0) {
                at = star + 1;
                i = ++retry;
            } else {
                return false;
            }
        }
        while (at < pattern.length() && pattern.charAt(at) == '*') {
            at++;
        }
        return at == pattern.length();
    }

    /** Returns the roles and queues of this line: {@code send,receive orders*}. */
    String allowed() {
        return roleWords() + (queues.isEmpty() ? "" : " " + String.join(",", queues));
    }

    private String roleWords() {
        return roles.stream().map(ClientRole::word).collect(Collectors.joining(","));
    }

    /** Returns the line as it appears in the file, without a line terminator. */
    @Override
    public String toString() {
        String rate =
                perMinute == 0 ? "" : " " + RATE + (perMinute % 60 == 0 ? perMinute / 60 + "/s" : perMinute + "/m");
        return name + " " + HASH + hash + " " + allowed() + rate;
    }

    static String abbreviate(String text) {
        return text.length() > MAX_QUOTE_LENGTH ? text.substring(0, MAX_QUOTE_LENGTH) + "…" : text;
    }
}
