package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.UsagePart;
import java.util.EnumMap;
import java.util.Map;

/**
 * What one tenant takes of its queue's heap and disk.
 *
 * @param heap estimated from the numbers of its messages and idempotency keys
 * @param disk the approximate log bytes of its messages, dead letters and error texts
 * @param keyHeap the part of {@code heap} that its idempotency keys take
 * @param mostlyDead whether most of its messages are dead letters
 */
public record TenantUsage(long heap, long disk, long keyHeap, boolean mostlyDead) {
    public Map<UsagePart, Long> heapParts() {
        Map<UsagePart, Long> parts = new EnumMap<>(UsagePart.class);
        parts.put(UsagePart.KEYS, keyHeap);
        parts.put(mostlyDead ? UsagePart.DEAD_LETTERS : UsagePart.TRACKED_MESSAGES, heap - keyHeap);
        return parts;
    }

    public Map<UsagePart, Long> diskParts() {
        Map<UsagePart, Long> parts = new EnumMap<>(UsagePart.class);
        parts.put(mostlyDead ? UsagePart.DEAD_LETTERS : UsagePart.MESSAGES, disk);
        return parts;
    }
}
