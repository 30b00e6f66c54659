package io.raftqueue.internal.base.access;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The parsed contents of an access file. Immutable. */
public final class AccessList {
    private static final String REFUSED = "refused";
    private static final int DIGEST_DIGITS = 12;
    private static final int PREFIX_DIGITS = 16;
    private static final Pattern WHITESPACE = Pattern.compile("[\\s\\u00a0\\ufeff]+");
    private static final Pattern WHITESPACE_AROUND_COMMAS = Pattern.compile("[\\s\\u00a0]*,[\\s\\u00a0]*");

    /** A hash, or as much of one as an error quotes. */
    private static final Pattern QUOTED_HASH = Pattern.compile("[0-9a-fA-F]{40,}");

    /** Keyed by a prefix of the hash, so that the rest can be compared in constant time. */
    private final Map<String, List<Client>> clients = new HashMap<>();

    /** The hashes of the tokens, keyed by the start of their {@linkplain AccessKey access keys}. */
    private final Map<String, String> hashesByKeyName = new HashMap<>();

    private final Set<String> refused = new HashSet<>();

    /** The refused names that are not exactly those of clients. They match in any case, or a typo would lock out nobody. */
    private final Set<String> refusedInAnyCase = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    private final List<String> warnings = new ArrayList<>();
    private final int size;
    private final String digest;

    /**
     * Parses the contents of a file.
     *
     * @throws IllegalArgumentException if they are invalid; the message names the line, cause and remedy
     */
    public static AccessList parse(byte[] file) {
        return new AccessList(file);
    }

    private AccessList(byte[] file) {
        var byHash = new HashMap<String, List<AccessLine>>();
        var rates = new HashMap<String, Long>();
        var canonical = new TreeSet<String>();
        int number = 0;
        for (String text : text(file).split("\n", -1)) {
            number++;
            try {
                List<String> words = words(text);
                if (words.stream().anyMatch(TextFile::isGarbled)) {
                    throw new IllegalArgumentException("it is not UTF-8: save it as UTF-8");
                } else if (words.size() == 2 && words.get(1).equalsIgnoreCase(REFUSED)) {
                    String id = Name.checkedNodeId(words.get(0));
                    refused.add(id);
                    canonical.add(id + " " + REFUSED);
                } else if (!words.isEmpty()) {
                    AccessLine line = AccessLine.parse(words);
                    add(line, byHash, rates);
                    canonical.add(line.toString());
                    String warning = line.warning();
                    if (warning != null) {
                        warnings.add("line " + number + ": " + warning);
                    }
                }
            } catch (IllegalArgumentException e) {
                throw invalidLine(number, e);
            }
        }
        var inexact = new HashSet<>(refused);
        byHash.values().forEach(lines -> inexact.remove(lines.get(0).name()));
        refusedInAnyCase.addAll(inexact);
        byHash.forEach((hash, lines) -> {
            String name = lines.get(0).name();
            if (!refuses(name)) {
                clients.computeIfAbsent(hashPrefix(hash), key -> new ArrayList<>())
                        .add(new Client(name, List.copyOf(lines), rates.getOrDefault(name, 0L)));
                hashesByKeyName.put(AccessKey.nameOfHash(hash), hash);
            }
        });
        size = byHash.size();
        byte[] all = String.join("\n", canonical).getBytes(StandardCharsets.UTF_8);
        digest = HexFormat.of().formatHex(Token.sha256(all)).substring(0, DIGEST_DIGITS);
    }

    /** The error is logged and may quote a misplaced token or hash. So these are redacted, and the cause is omitted. */
    private static IllegalArgumentException invalidLine(int number, IllegalArgumentException e) {
        String reason = Token.redact(String.valueOf(e.getMessage()));
        return new IllegalArgumentException(
                "line " + number + ": " + QUOTED_HASH.matcher(reason).replaceAll("..."));
    }

    private static void add(AccessLine line, Map<String, List<AccessLine>> byHash, Map<String, Long> rates) {
        List<AccessLine> sameHash = byHash.computeIfAbsent(line.hash(), key -> new ArrayList<>());
        if (!sameHash.isEmpty() && !sameHash.get(0).name().equals(line.name())) {
            throw new IllegalArgumentException("client " + line.name() + " has the token of client "
                    + sameHash.get(0).name() + ": create a separate one with \"queue token " + line.name()
                    + " ROLES\"");
        }
        sameHash.add(line);
        Long rate = line.perMinute() == 0 ? null : rates.put(line.name(), line.perMinute());
        if (rate != null && rate != line.perMinute()) {
            throw new IllegalArgumentException("client " + line.name()
                    + " has a different rate in an earlier line: all its tokens share one rate, so specify "
                    + "only one");
        }
    }

    private static String text(byte[] file) {
        try {
            return TextFile.text(file);
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage() + ": save it as UTF-8", e);
        }
    }

    /** Splits a line into fields, up to a comment. A {@code #} inside a field does not start a comment. */
    static List<String> words(String line) {
        String joined = WHITESPACE_AROUND_COMMAS.matcher(line).replaceAll(",");
        var words = new ArrayList<String>();
        for (String word : WHITESPACE.split(joined, -1)) {
            if (word.startsWith("#")) {
                break;
            } else if (!word.isEmpty()) {
                words.add(word);
            }
        }
        return words;
    }

    private static String hashPrefix(String hash) {
        return hash.substring(0, PREFIX_DIGITS);
    }

    /** Returns the client with this token, or null if there is none. */
    public @Nullable Client client(String token) {
        return byHash(Token.hash(token));
    }

    /** Returns the token that this {@linkplain AccessKey access key} carries, or null if it is not in the list. */
    public @Nullable String tokenOf(String accessKey) {
        String name = AccessKey.nameOfKey(accessKey);
        String hash = name == null ? null : hashesByKeyName.get(name);
        if (hash == null) {
            return null;
        }
        String token = AccessKey.unmask(accessKey, hash);
        return MessageDigest.isEqual(ascii(Token.hash(token)), ascii(hash)) ? token : null;
    }

    /** Looks up a client of another list in this one. Returns null if its token was removed. */
    public @Nullable Client lookUp(Client other) {
        return byHash(other.hash());
    }

    private @Nullable Client byHash(String hash) {
        for (Client client : clients.getOrDefault(hashPrefix(hash), List.of())) {
            if (MessageDigest.isEqual(ascii(client.hash()), ascii(hash))) {
                return client;
            }
        }
        return null;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** A line such as {@code node04 refused} locks out a member, or a client with all its tokens. */
    public boolean refuses(String memberId) {
        return refused.contains(memberId) || refusedInAnyCase.contains(memberId);
    }

    /** Returns a text for each line that is valid, but probably a mistake. */
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** Returns the number of tokens. */
    public int size() {
        return size;
    }

    /** Returns twelve hex digits that are equal for equivalent files, regardless of order, whitespace and comments. */
    public String digest() {
        return digest;
    }
}
