package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.MalformedBytesException;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tracks the last applied batch of one member, and caches the results of its recent batches. */
final class Session {
    private long epoch;
    private long lastSerial;

    /** Encoded results, oldest first; the last element belongs to {@link #lastSerial}. */
    private final ArrayDeque<byte[]> answers = new ArrayDeque<>();

    private int answerBytes;

    Session(long epoch) {
        this.epoch = epoch;
    }

    long epoch() {
        return epoch;
    }

    long lastSerial() {
        return lastSerial;
    }

    /** Starts a new epoch after the member restarts or is removed. Older results are no longer needed. */
    void begin(long newEpoch) {
        epoch = newEpoch;
        lastSerial = 0;
        answers.clear();
        answerBytes = 0;
    }

    void answered(long serial, List<Result> results) {
        lastSerial = serial;
        keep(ResultCodec.encode(results));
    }

    /** Returns the results for a serial in the current epoch, or null if they are not cached. */
    @Nullable
    List<Result> answer(long serial) {
        long back = lastSerial - serial;
        if (back < 0 || back >= answers.size()) {
            return null;
        }
        Iterator<byte[]> newestFirst = answers.descendingIterator();
        for (long i = 0; i < back; i++) {
            newestFirst.next();
        }
        return ResultCodec.decode(newestFirst.next());
    }

    /** Returns all cached results, oldest first. */
    List<Result> keptResults() {
        List<Result> kept = new ArrayList<>();
        answers.forEach(answer -> kept.addAll(ResultCodec.decode(answer)));
        return kept;
    }

    void write(WireWriter out) {
        out.putVarint(epoch);
        out.putVarint(lastSerial);
        out.putVarint(answers.size());
        for (byte[] answer : answers) {
            out.putVarint(answer.length);
            out.putBytes(answer);
        }
    }

    static Session read(WireReader in) {
        Session session = new Session(in.getVarint(0, Long.MAX_VALUE, "epoch"));
        session.lastSerial = in.getVarint(0, Long.MAX_VALUE, "last serial");
        int most = (int) Math.min(QueueState.KEPT_ANSWERS, session.lastSerial);
        int answers = in.getCount(Math.min(1, most), most, 2, "number of cached results");
        for (int i = 0; i < answers; i++) {
            byte[] answer = in.getBytes("cached result");
            try {
                ResultCodec.decode(answer);
            } catch (MalformedBytesException e) {
                throw in.malformed("cached result that ends here: " + e.getMessage());
            }
            session.keep(answer);
        }
        if (session.answers.size() != answers) {
            throw in.malformed("more cached results than the limits allow");
        }
        return session;
    }

    private void keep(byte[] answer) {
        answers.add(answer);
        answerBytes += answer.length;
        while (answers.size() > QueueState.KEPT_ANSWERS
                || (answerBytes > QueueState.KEPT_ANSWER_BYTES && answers.size() > 1)) {
            answerBytes -= answers.remove().length;
        }
    }
}
