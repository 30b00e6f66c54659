package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.UsagePart;

/** Bytes of the heap or the disk, and the part that takes the most of them. */
record Usage(long bytes, UsagePart part) {
    String describe() {
        return ByteText.of(bytes) + (bytes == 0 ? "" : ", mostly for " + part.noun());
    }
}
