package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tracks the last applied batch of one member, and caches the results of its recent batches. */
final class Session {
    /**
     * The number of batch results cached per session, and so the number of batches that a member may have in flight.
     */
    static final int MAX_CACHED_RESULTS = 16;

    /** The maximum bytes of cached results per session. The newest batch's results are kept regardless of size. */
    static final int MAX_CACHED_RESULT_BYTES = 64 << 10;

    /** The number of removed members whose sessions stay fenced. Where instances get new names, each deployment adds some. */
    static final int MAX_CLOSED = 1_000;

    private long epoch;
    private long lastSerial;

    /** The index of the entry that last closed it; 0 if that was before {@link Rule#LIMITS_CLOSED_SESSIONS}. */
    private long closedAt;

    /** Encoded results, oldest first; the last element belongs to {@link #lastSerial}. */
    private final ArrayDeque<byte[]> cached = new ArrayDeque<>();

    private int cachedBytes;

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
    void startEpoch(long newEpoch) {
        epoch = newEpoch;
        lastSerial = 0;
        cached.clear();
        cachedBytes = 0;
    }

    /** Fences the session, because its member was removed. */
    void close(long index) {
        startEpoch(epoch + 1);
        closedAt = index;
    }

    long closedAt() {
        return closedAt;
    }

    void recordResults(long serial, List<Result> results) {
        lastSerial = serial;
        cache(ResultCodec.encode(results));
    }

    /** Returns the results for a serial in the current epoch, or null if they are not cached. */
    @Nullable
    List<Result> resultsFor(long serial) {
        long age = lastSerial - serial;
        if (age < 0 || age >= cached.size()) {
            return null;
        }
        Iterator<byte[]> newestFirst = cached.descendingIterator();
        for (long i = 0; i < age; i++) {
            newestFirst.next();
        }
        return ResultCodec.decode(newestFirst.next());
    }

    /** Returns all cached results, oldest first. */
    List<Result> cachedResults() {
        List<Result> results = new ArrayList<>();
        cached.forEach(encoded -> results.addAll(ResultCodec.decode(encoded)));
        return results;
    }

    void write(WireWriter out, int level) {
        out.putVarint(epoch);
        out.putVarint(lastSerial);
        if (lastSerial == 0 && level >= CommandCodec.LEVEL_11) {
            out.putVarint(closedAt);
        }
        out.putVarint(cached.size());
        for (byte[] encoded : cached) {
            out.putVarint(encoded.length);
            out.putBytes(encoded);
        }
    }

    static Session read(WireReader in, int level) {
        Session session = new Session(in.getNumber("epoch"));
        session.lastSerial = in.getNumber("last serial");
        if (session.lastSerial == 0 && level >= CommandCodec.LEVEL_11) {
            session.closedAt = in.getNumber("index of the removal");
        }
        int maxCount = (int) Math.min(MAX_CACHED_RESULTS, session.lastSerial);
        int count = in.getCount(Math.min(1, maxCount), maxCount, 2, "number of cached results");
        for (int i = 0; i < count; i++) {
            byte[] encoded = in.getBytes("cached result");
            try {
                ResultCodec.decode(encoded);
            } catch (MalformedBytesException e) {
                throw in.malformed("cached result that ends here: " + e.getMessage());
            }
            session.cache(encoded);
        }
        if (session.cached.size() != count) {
            throw in.malformed("more cached results than the limits allow");
        }
        return session;
    }

    private void cache(byte[] encoded) {
        cached.add(encoded);
        cachedBytes += encoded.length;
        while (cached.size() > MAX_CACHED_RESULTS || (cachedBytes > MAX_CACHED_RESULT_BYTES && cached.size() > 1)) {
            cachedBytes -= cached.remove().length;
        }
    }
}
