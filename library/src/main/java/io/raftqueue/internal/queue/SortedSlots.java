package io.raftqueue.internal.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A sorted list of 4-byte record slots, stored in blocks. An insertion or removal moves at most a few blocks, so
 * adversarial keys cannot make it slow, and it never resizes all at once.
 *
 * <p>Each comparison reads a record, which for random keys in a large list is a cache miss. Such a list is given ranks.
 * Its blocks then keep the rank of their first slot and a 16-bit hint for each slot, and only ties read a record.
 */
final class SortedSlots {
    private static final int BLOCK_SIZE = 512;

    /** A block whose hints span fewer values than this has many ties, and is rescaled. */
    private static final int MIN_HINT_SPAN = 4_096;

    interface Order {
        /** Returns a negative value if {@code slot} sorts first, and 0 if both are equal. */
        int compare(int slot, int other);
    }

    static final class Block {
        final int[] slots = new int[BLOCK_SIZE];
        int size;

        /** For each slot, {@link #hint} of its rank. Empty in a list without ranks. */
        final char[] hints;

        long firstRank;
        long base = Long.MIN_VALUE;
        int shift = Long.SIZE - Character.SIZE;

        Block(boolean ranked) {
            hints = new char[ranked ? BLOCK_SIZE : 0];
        }

        /** Scales a rank to 16 bits. Preserves the order for any base and shift, apart from ties. */
        char hint(long rank) {
            long scaled = rank <= base ? 0 : (rank - base) >>> shift;
            return Long.compareUnsigned(scaled, Character.MAX_VALUE) < 0 ? (char) scaled : Character.MAX_VALUE;
        }

        void copy(int from, Block to, int at, int count) {
            System.arraycopy(slots, from, to.slots, at, count);
            if (hints.length > 0) {
                System.arraycopy(hints, from, to.hints, at, count);
            }
        }

        void move(int from, Block to) {
            copy(from, to, to.size, size - from);
            to.size += size - from;
            size = from;
        }
    }

    private final Order order;
    private final @Nullable IntToLongFunction ranks;

    /** No block is empty, and no two adjacent blocks would fit in half a block. */
    final List<Block> blocks = new ArrayList<>();

    /** The block and position where the last search ended, cached because the next search often ends there too. */
    private int blockIndex;

    private int at;

    SortedSlots(Order order) {
        this(order, null);
    }

    /** @param ranks a coarse form of the order: a slot with a lower rank sorts first */
    SortedSlots(Order order, @Nullable IntToLongFunction ranks) {
        this.order = order;
        this.ranks = ranks;
    }

    private long rank(int slot) {
        return ranks == null ? 0 : ranks.applyAsLong(slot);
    }

    /** Compares the slot at a position of a block with another slot. */
    private int compare(Block block, int position, int slot, long rank) {
        int byHint = ranks == null ? 0 : block.hints[position] - block.hint(rank);
        return byHint != 0 ? byHint : order.compare(block.slots[position], slot);
    }

    private int compareFirst(Block block, int slot, long rank) {
        return block.firstRank != rank ? Long.compare(block.firstRank, rank) : order.compare(block.slots[0], slot);
    }

    /** Spreads the hints of a block over all 16 bits. */
    private void rescale(Block block) {
        if (ranks != null && block.size > 0) {
            block.base = rank(block.slots[0]);
            long span = rank(block.slots[block.size - 1]) - block.base;
            block.shift = Math.max(0, Long.SIZE - Character.SIZE - Long.numberOfLeadingZeros(span));
            for (int i = 0; i < block.size; i++) {
                block.hints[i] = block.hint(rank(block.slots[i]));
            }
        }
    }

    private void afterSplit(Block half) {
        if (ranks != null && half.size > 0) {
            half.firstRank = rank(half.slots[0]);
            if (half.hints[half.size - 1] - half.hints[0] < MIN_HINT_SPAN) {
                rescale(half);
            }
        }
    }

    boolean isEmpty() {
        return blocks.isEmpty();
    }

    int first() {
        return blocks.get(0).slots[0];
    }

    /** Returns the stored slot that compares equal to this one, or -1. */
    int find(int slot) {
        if (isEmpty()) {
            return -1;
        }
        Block block = search(slot);
        return at < block.size && compare(block, at, slot, rank(slot)) == 0 ? block.slots[at] : -1;
    }

    /** Adds a slot. The list must not contain an equal one. */
    void add(int slot) {
        if (isEmpty()) {
            blocks.add(new Block(ranks != null));
        }
        Block block = search(slot);
        if (block.size == BLOCK_SIZE) {
            boolean last = at == BLOCK_SIZE && blockIndex == blocks.size() - 1;
            int kept = last ? BLOCK_SIZE : BLOCK_SIZE / 2; // slots inserted in order fill whole blocks
            Block next = new Block(ranks != null);
            next.base = block.base;
            next.shift = block.shift;
            block.move(kept, next);
            afterSplit(block);
            afterSplit(next);
            blocks.add(blockIndex + 1, next);
            if (at >= kept) {
                block = next;
                blockIndex++;
                at -= kept;
            }
        }
        block.copy(at, block, at + 1, block.size - at);
        block.slots[at] = slot;
        if (ranks != null) {
            long rank = rank(slot);
            block.hints[at] = block.hint(rank);
            block.firstRank = at == 0 ? rank : block.firstRank;
        }
        block.size++;
        at++;
    }

    /** Removes a slot, which must be present. */
    void remove(int slot) {
        Block block = search(slot);
        block.size--;
        block.copy(at + 1, block, at, block.size - at);
        if (block.size == 0) {
            blocks.remove(blockIndex);
        } else if (at == 0) {
            block.firstRank = rank(block.slots[0]);
        }
        merge(blockIndex);
        merge(blockIndex - 1);
    }

    /** Removes an arbitrary slot, without any comparisons. */
    int removeAny() {
        Block last = blocks.get(blocks.size() - 1);
        int slot = last.slots[--last.size];
        if (last.size == 0) {
            blocks.remove(blocks.size() - 1);
        }
        return slot;
    }

    void forEach(IntConsumer action) {
        for (Block block : blocks) {
            for (int at = 0; at < block.size; at++) {
                action.accept(block.slots[at]);
            }
        }
    }

    /** Merges this block with the next if both are nearly empty. */
    private void merge(int blockIndex) {
        if (blockIndex >= 0 && blockIndex + 1 < blocks.size()) {
            Block next = blocks.get(blockIndex + 1);
            if (blocks.get(blockIndex).size + next.size <= BLOCK_SIZE / 2) {
                next.move(0, blocks.get(blockIndex));
                rescale(blocks.get(blockIndex));
                blocks.remove(blockIndex + 1);
            }
        }
    }

    /** Finds the slot or its insertion point, and returns its block. */
    private Block search(int slot) {
        long rank = rank(slot);
        if (!matchesLastSearch(slot, rank)) {
            blockIndex = block(slot, rank);
            at = position(blocks.get(blockIndex), slot, rank);
        }
        return blocks.get(blockIndex);
    }

    private boolean matchesLastSearch(int slot, long rank) {
        if (blockIndex >= blocks.size() || at > blocks.get(blockIndex).size) {
            return false;
        }
        Block block = blocks.get(blockIndex);
        if (at == 0 && blockIndex > 0) {
            return compareFirst(block, slot, rank) == 0;
        }
        if (at > 0 && compare(block, at - 1, slot, rank) >= 0) {
            return false;
        }
        return at < block.size
                ? compare(block, at, slot, rank) >= 0
                : blockIndex == blocks.size() - 1 || compareFirst(blocks.get(blockIndex + 1), slot, rank) > 0;
    }

    /** Returns the index of the last block that does not start after this slot, or 0. */
    private int block(int slot, long rank) {
        int low = 0;
        int high = blocks.size() - 1;
        if (high > 0 && compareFirst(blocks.get(high), slot, rank) <= 0) {
            return high; // usual for keys that mostly ascend, such as times
        }
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (compareFirst(blocks.get(middle), slot, rank) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the slot's position in the block, or its insertion point. */
    private int position(Block block, int slot, long rank) {
        int low = 0;
        int high = block.size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(block, middle, slot, rank) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
