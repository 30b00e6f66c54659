package io.raftqueue.internal.base.text;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects messages by their headers: each header that it names must match one of its terms. {@link FilterText} has the
 * text form.
 *
 * @param terms sorted and distinct, so that filters with the same terms are equal
 */
public record HeaderFilter(List<Term> terms) {
    /** Matches every message. */
    public static final HeaderFilter ALL = new HeaderFilter(List.of());

    public static final int MAX_TERMS = 100;

    /** The limit for the characters in the headers and values of all terms. */
    public static final int MAX_LENGTH = 8_192;

    /** The order is that of the wire format. */
    public enum Match {
        EQUALS,
        PREFIX,
        ABSENT
    }

    /**
     * One way in which a header may match.
     *
     * @param value empty for {@link Match#ABSENT}; an empty prefix matches every message that has the header
     */
    public record Term(String header, Match match, String value) {
        public Term {
            if (header.isEmpty()) {
                throw new IllegalArgumentException("a filter names an empty header: give the header's name");
            } else if (match == Match.EQUALS ? value.isEmpty() : match == Match.ABSENT && !value.isEmpty()) {
                throw new IllegalArgumentException(
                        "the filter on header " + header + " must have a value, or else test for its absence");
            } else if (!StandardCharsets.UTF_8.newEncoder().canEncode(header + ' ' + value)) {
                throw new IllegalArgumentException("a filter is not Unicode text: it has an unpaired surrogate");
            }
        }

        private boolean matches(@Nullable String actual) {
            if (actual == null) {
                return match == Match.ABSENT;
            }
            return match == Match.EQUALS ? actual.equals(value) : match == Match.PREFIX && actual.startsWith(value);
        }
    }

    public HeaderFilter {
        terms = terms.stream()
                .distinct()
                .sorted(Comparator.comparing(Term::header)
                        .thenComparing(Term::match)
                        .thenComparing(Term::value))
                .toList();
        if (terms.size() > MAX_TERMS || length(terms) > MAX_LENGTH) {
            throw new IllegalArgumentException("a filter may have " + MAX_TERMS + " values, and " + MAX_LENGTH
                    + " characters in them and their header names, not " + terms.size() + " and " + length(terms)
                    + ": match a prefix, or let the publisher set a coarser header");
        }
    }

    private static long length(List<Term> terms) {
        return terms.stream()
                .mapToLong(term -> (long) term.header.length() + term.value.length())
                .sum();
    }

    /** Returns the number of characters that count towards {@link #MAX_LENGTH}. */
    public long length() {
        return length(terms);
    }

    /** Returns a filter with the terms of both. */
    public HeaderFilter with(List<Term> more) {
        return new HeaderFilter(Stream.concat(terms.stream(), more.stream()).toList());
    }

    /** Returns the filter that matches exactly the messages that either matches, or null if their terms cannot be merged to one. */
    public @Nullable HeaderFilter union(HeaderFilter other) {
        Set<String> stricter = stricterHeaders(other);
        Set<String> looser = other.stricterHeaders(this);
        if (stricter.isEmpty() || looser.isEmpty()) {
            return stricter.isEmpty() ? this : other;
        }
        List<Term> all =
                Stream.concat(terms.stream(), other.terms.stream()).distinct().toList();
        boolean fits = all.size() <= MAX_TERMS && length(all) <= MAX_LENGTH;
        return stricter.size() == 1 && stricter.equals(looser) && fits ? new HeaderFilter(all) : null;
    }

    /** Returns a filter that matches at least the messages that either matches. It is the {@link #union}, if there is one. */
    public HeaderFilter cover(HeaderFilter other) {
        List<Term> shared = Stream.concat(terms.stream(), other.terms.stream())
                .filter(term -> names(term.header) && other.names(term.header))
                .distinct()
                .toList();
        return shared.size() <= MAX_TERMS && length(shared) <= MAX_LENGTH ? new HeaderFilter(shared) : ALL;
    }

    private boolean names(String header) {
        return terms.stream().anyMatch(term -> term.header.equals(header));
    }

    /** Returns the headers for which this filter may reject a value that the other accepts. */
    private Set<String> stricterHeaders(HeaderFilter other) {
        return terms.stream()
                .map(Term::header)
                .filter(header -> {
                    List<Term> accepted = other.terms.stream()
                            .filter(term -> term.header.equals(header))
                            .toList();
                    return accepted.isEmpty() || !terms.containsAll(accepted);
                })
                .collect(Collectors.toSet());
    }

    public boolean matches(Map<String, String> headers) {
        for (int next = 0; next < terms.size(); ) {
            String header = terms.get(next).header;
            String value = headers.get(header);
            boolean matched = false;
            for (; next < terms.size() && terms.get(next).header.equals(header); next++) {
                matched = matched || terms.get(next).matches(value);
            }
            if (!matched) {
                return false;
            }
        }
        return true;
    }
}
