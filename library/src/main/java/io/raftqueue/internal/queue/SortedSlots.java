package io.raftqueue.internal.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * A sorted list of 4-byte record slots, stored in blocks. An insertion or removal moves at most a few blocks, so
 * adversarial keys cannot make it slow, and it never resizes all at once.
 */
final class SortedSlots {
    private static final int BLOCK_SIZE = 512;

    interface Order {
        /** Returns a negative value if {@code slot} sorts first, and 0 if both are equal. */
        int compare(int slot, int other);
    }

    static final class Block {
        final int[] slots = new int[BLOCK_SIZE];
        int size;

        void move(int from, Block to) {
            System.arraycopy(slots, from, to.slots, to.size, size - from);
            to.size += size - from;
            size = from;
        }
    }

    private final Order order;

    /** No block is empty, and no two adjacent blocks would fit in half a block. */
    final List<Block> blocks = new ArrayList<>();

    /** The block and position where the last search ended, cached because the next search often ends there too. */
    private int blockIndex;

    private int at;

    SortedSlots(Order order) {
        this.order = order;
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
        return at < block.size && order.compare(block.slots[at], slot) == 0 ? block.slots[at] : -1;
    }

    /** Adds a slot. The list must not contain an equal one. */
    void add(int slot) {
        if (isEmpty()) {
            blocks.add(new Block());
        }
        Block block = search(slot);
        if (block.size == BLOCK_SIZE) {
            boolean last = at == BLOCK_SIZE && blockIndex == blocks.size() - 1;
            int kept = last ? BLOCK_SIZE : BLOCK_SIZE / 2; // slots inserted in order fill whole blocks
            Block next = new Block();
            block.move(kept, next);
            blocks.add(blockIndex + 1, next);
            if (at >= kept) {
                block = next;
                blockIndex++;
                at -= kept;
            }
        }
        System.arraycopy(block.slots, at, block.slots, at + 1, block.size - at);
        block.slots[at] = slot;
        block.size++;
        at++;
    }

    /** Removes a slot, which must be present. */
    void remove(int slot) {
        Block block = search(slot);
        block.size--;
        System.arraycopy(block.slots, at + 1, block.slots, at, block.size - at);
        if (block.size == 0) {
            blocks.remove(blockIndex);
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
                blocks.remove(blockIndex + 1);
            }
        }
    }

    /** Finds the slot or its insertion point, and returns its block. */
    private Block search(int slot) {
        if (!matchesLastSearch(slot)) {
            blockIndex = block(slot);
            at = position(blocks.get(blockIndex), slot);
        }
        return blocks.get(blockIndex);
    }

    private boolean matchesLastSearch(int slot) {
        if (blockIndex >= blocks.size() || at > blocks.get(blockIndex).size) {
            return false;
        }
        Block block = blocks.get(blockIndex);
        if (at == 0 && blockIndex > 0) {
            return order.compare(block.slots[0], slot) == 0;
        }
        if (at > 0 && order.compare(block.slots[at - 1], slot) >= 0) {
            return false;
        }
        return at < block.size
                ? order.compare(block.slots[at], slot) >= 0
                : blockIndex == blocks.size() - 1 || order.compare(blocks.get(blockIndex + 1).slots[0], slot) > 0;
    }

    /** Returns the index of the last block that does not start after this slot, or 0. */
    private int block(int slot) {
        int low = 0;
        int high = blocks.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (order.compare(blocks.get(middle).slots[0], slot) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the slot's position in the block, or its insertion point. */
    private int position(Block block, int slot) {
        int low = 0;
        int high = block.size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (order.compare(block.slots[middle], slot) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
