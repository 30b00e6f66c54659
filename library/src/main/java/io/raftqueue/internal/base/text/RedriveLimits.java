package io.raftqueue.internal.base.text;

import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The valid options of a redrive, for the API and for its command. */
public final class RedriveLimits {
    public static final int MAX_IDS = 1_000;
    public static final int MAX_RATE = 1_000_000;

    private RedriveLimits() {}

    /** Throws IllegalArgumentException unless these options are valid. */
    public static void check(List<Long> ids, @Nullable String error, int rate) {
        if (ids.size() > MAX_IDS) {
            throw new IllegalArgumentException("a redrive takes up to " + MAX_IDS + " ids, not " + ids.size()
                    + ": start several, or select by error");
        } else if (ids.stream().anyMatch(id -> id < 1)) {
            throw new IllegalArgumentException(Collections.min(ids) + " is not a message id: ids start at 1");
        } else if (error != null && !ErrorPattern.ID.matcher(error).matches()) {
            throw new IllegalArgumentException(
                    "error must be the id of an error, 12 hexadecimal digits, as listed by \"queue errors\"");
        } else if (rate < 0 || rate > MAX_RATE) {
            throw new IllegalArgumentException(
                    "rate must be up to " + MAX_RATE + " messages per second, or 0 for no limit, not " + rate);
        }
    }
}
