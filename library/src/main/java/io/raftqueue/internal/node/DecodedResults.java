package io.raftqueue.internal.node;

import io.raftqueue.CodecException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the decoded results of a browse or inspection. Undecodable messages are skipped and logged so that they do
 * not hide the others. If none can be decoded, the first exception is thrown.
 *
 * @param <R> the result type for each message
 */
final class DecodedResults<R> {
    private final LimitedWarnings log;
    private final Clock clock;
    private final List<R> decoded = new ArrayList<>();
    private @Nullable CodecException first;
    private int undecodable;

    DecodedResults(LimitedWarnings log, Clock clock) {
        this.log = log;
        this.clock = clock;
    }

    void add(Supplier<R> decoding) {
        try {
            decoded.add(decoding.get());
        } catch (CodecException e) {
            undecodable++;
            first = first == null ? e : first;
        }
    }

    /** Returns the number of messages added, including undecodable ones. */
    int size() {
        return decoded.size() + undecodable;
    }

    List<R> all() {
        if (first != null && decoded.isEmpty()) {
            throw first;
        } else if (first != null) {
            log.add(
                    "skipped " + undecodable + " of " + size()
                            + " messages because they cannot be decoded; read them with "
                            + "PayloadCodec.bytes(). The first failure: "
                            + first.getMessage(),
                    clock.nanoTime());
        }
        return List.copyOf(decoded);
    }
}
