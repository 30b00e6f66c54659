package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.HeaderFilter.Match;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * A queue to which a topic forwards the sends that match a filter. Its wire format is a flag, the number of terms and the
 * {@link Match} of each; the name of the queue; and the header and value of each term.
 *
 * @param dropWhenFull whether the queue is skipped while it is full, instead of refusing the send
 */
public record Subscriber(String queue, HeaderFilter filter, boolean dropWhenFull) {
    /** The limit for one topic. */
    public static final int MAX_SUBSCRIBERS = 100;

    /** The limit for the messages of one command, each counted once for every subscription of its topic. */
    public static final int MAX_COPIES = 100_000;

    private static final List<Match> MATCHES = List.of(Match.values());
    private static final int OVERHEAD_BYTES = 512;
    private static final int TERM_BYTES = 128;

    public Subscriber {
        Name.checked("queue name", queue);
    }

    /** Returns its heap bytes, including its share of a snapshot being encoded. */
    public long heapBytes() {
        return OVERHEAD_BYTES + (long) TERM_BYTES * filter.terms().size() + 5 * filter.length();
    }

    void writeNumbers(LongConsumer out) {
        out.accept(dropWhenFull ? 1 : 0);
        out.accept(filter.terms().size());
        filter.terms().forEach(term -> out.accept(MATCHES.indexOf(term.match())));
    }

    void writeTexts(Consumer<String> out) {
        for (Term term : filter.terms()) {
            out.accept(term.header());
            out.accept(term.value());
        }
    }

    void write(WireWriter out) {
        writeNumbers(out::putVarint);
        out.putString(queue);
        writeTexts(out::putString);
    }

    static Subscriber read(WireReader in) {
        return readAll(in, 1).get(0);
    }

    /** Reads the numbers of all, then their queues, and then their texts, as a command has them. */
    static List<Subscriber> readAll(WireReader in, int count) {
        List<Boolean> drops = new ArrayList<>();
        List<List<Match>> matches = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            drops.add(in.getFlag());
            matches.add(new ArrayList<>());
            for (int left = in.getCount(0, HeaderFilter.MAX_TERMS, 4, "number of terms"); left > 0; left--) {
                matches.get(i).add(MATCHES.get((int) in.getVarint(0, MATCHES.size() - 1, "kind of a term")));
            }
        }
        List<String> queues = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            queues.add(in.getString(Name.MAX_LENGTH, "queue name"));
        }
        List<Subscriber> subscribers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            subscribers.add(read(queues.get(i), matches.get(i), drops.get(i), in));
        }
        return subscribers;
    }

    private static Subscriber read(String queue, List<Match> matches, boolean dropWhenFull, WireReader in) {
        int maxBytes = 3 * HeaderFilter.MAX_LENGTH;
        List<Term> terms = new ArrayList<>();
        Subscriber subscriber;
        try {
            for (Match match : matches) {
                terms.add(
                        new Term(in.getString(maxBytes, "header name"), match, in.getString(maxBytes, "header value")));
            }
            subscriber = new Subscriber(queue, new HeaderFilter(terms), dropWhenFull);
        } catch (IllegalArgumentException e) {
            throw in.malformed(e);
        }
        if (!subscriber.filter.terms().equals(terms)) {
            throw in.malformed("the terms of a filter out of order");
        }
        return subscriber;
    }
}
