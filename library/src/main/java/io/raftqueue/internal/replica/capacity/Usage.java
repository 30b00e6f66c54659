package io.raftqueue.internal.replica.capacity;

import io.raftqueue.internal.text.ByteText;
import io.raftqueue.internal.text.UsagePart;

/** Bytes of the heap or the disk, and the part that takes the most of them. */
record Usage(long bytes, UsagePart part) {
    String describe() {
        return ByteText.of(bytes) + (bytes == 0 ? "" : ", mostly for " + part.noun());
    }
}
