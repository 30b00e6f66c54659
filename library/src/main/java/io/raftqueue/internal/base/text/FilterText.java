package io.raftqueue.internal.base.text;

import io.raftqueue.internal.base.text.HeaderFilter.Match;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import java.util.ArrayList;
import java.util.List;

/**
 * The text form of a {@link HeaderFilter}: conditions such as {@code type=paid,refunded}, {@code region=eu-*} and
 * {@code !test}. Spaces around a name or value are ignored. A backslash makes the next character literal, so every filter
 * has a text form.
 */
public final class FilterText {
    private static final String SPECIAL = "\\=,*!";
    private static final int MAX_QUOTE_LENGTH = 200;

    private FilterText() {}

    /** Returns the terms of one condition, or throws IllegalArgumentException if it is malformed. */
    public static List<Term> parse(String condition) {
        List<String> sides = split(condition, '=');
        String name = strip(sides.get(0));
        if (sides.size() == 1 && name.startsWith("!")) {
            return List.of(new Term(literal(strip(name.substring(1)), condition), Match.ABSENT, ""));
        } else if (sides.size() != 2) {
            throw malformed(condition, "it must name one header");
        }
        String header = literal(name, condition);
        List<Term> terms = new ArrayList<>();
        for (String item : split(sides.get(1), ',')) {
            List<String> parts = split(strip(item), '*');
            boolean prefix = parts.size() == 2 && parts.get(1).isEmpty();
            terms.add(
                    prefix
                            ? new Term(
                                    header,
                                    Match.PREFIX,
                                    parts.get(0).isEmpty() ? "" : literal(parts.get(0), condition))
                            : new Term(header, Match.EQUALS, literal(strip(item), condition)));
        }
        return terms;
    }

    /** Returns the filter that has all these conditions. */
    public static HeaderFilter parseAll(List<String> conditions) {
        return new HeaderFilter(conditions.stream()
                .flatMap(condition -> parse(condition).stream())
                .toList());
    }

    /** Returns the conditions in a text that separates them by semicolons. */
    public static List<String> conditions(String text) {
        return split(text, ';');
    }

    /** Splits at the separators that are not escaped. The parts keep their escapes. */
    private static List<String> split(String text, char separator) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < text.length(); i += text.charAt(i) == '\\' ? 2 : 1) {
            if (text.charAt(i) == separator) {
                parts.add(text.substring(from, i));
                from = i + 1;
            }
        }
        parts.add(text.substring(from));
        return parts;
    }

    /** Removes the surrounding whitespace that is not escaped. */
    private static String strip(String text) {
        int end = 0;
        for (int i = 0; i < text.length(); i += text.charAt(i) == '\\' ? 2 : 1) {
            if (!Character.isWhitespace(text.charAt(i))) {
                end = Math.min(text.length(), i + (text.charAt(i) == '\\' ? 2 : 1));
            }
        }
        return text.substring(0, end).stripLeading();
    }

    private static String literal(String text, String condition) {
        if (text.isEmpty()) {
            throw malformed(condition, "a name or value is empty");
        }
        var plain = new StringBuilder();
        for (int i = 0; i < text.length(); i += text.charAt(i) == '\\' ? 2 : 1) {
            char c = text.charAt(i);
            boolean escapes = c == '\\' && i + 1 < text.length();
            if (!escapes && SPECIAL.indexOf(c) >= 0) {
                throw malformed(condition, c + " is not allowed there, unless a backslash precedes it");
            }
            plain.append(escapes ? text.charAt(i + 1) : c);
        }
        return plain.toString();
    }

    private static IllegalArgumentException malformed(String condition, String reason) {
        return new IllegalArgumentException("the filter \""
                + condition.substring(0, Math.min(MAX_QUOTE_LENGTH, condition.length())) + "\" is not usable: " + reason
                + "; write one condition for each header: type=paid,refunded for values, region=eu-* for a prefix, or"
                + " !test for a missing header");
    }

    /** Returns the conditions from which {@link #parse} restores the filter. */
    public static List<String> format(HeaderFilter filter) {
        List<String> conditions = new ArrayList<>();
        String previous = "";
        for (Term term : filter.terms()) {
            String value = escaped(term.value()) + (term.match() == Match.PREFIX ? "*" : "");
            if (term.match() == Match.ABSENT) {
                conditions.add("!" + escaped(term.header()));
            } else if (term.header().equals(previous)) {
                conditions.add(conditions.remove(conditions.size() - 1) + "," + value);
            } else {
                conditions.add(escaped(term.header()) + "=" + value);
            }
            previous = term.header();
        }
        return List.copyOf(conditions);
    }

    private static String escaped(String text) {
        var escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean atEdge = i == 0 || i == text.length() - 1;
            escaped.append(SPECIAL.indexOf(c) >= 0 || (atEdge && Character.isWhitespace(c)) ? "\\" : "")
                    .append(c);
        }
        return escaped.toString();
    }
}
