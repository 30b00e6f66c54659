package io.raftqueue.internal.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * A sorted list of 4-byte record slots, stored in blocks. An insertion or removal moves at most a few blocks, so
 * adversarial keys cannot make it slow, and it never resizes all at once.
 */
final class SortedPlaces {
    private static final int MOST = 512;

    interface Order {
        /** Returns a negative value if {@code slot} sorts first, and 0 if both are equal. */
        int compare(int place, int other);
    }

    static final class Block {
        final int[] places = new int[MOST];
        int size;

        void move(int from, Block to) {
            System.arraycopy(places, from, to.places, to.size, size - from);
            to.size += size - from;
            size = from;
        }
    }

    private final Order order;

    /** No block is empty, and no two adjacent blocks would fit in half a block. */
    final List<Block> blocks = new ArrayList<>();

    /** The block and position where the last search ended, cached because the next search often ends there too. */
    private int number;

    private int at;

    SortedPlaces(Order order) {
        this.order = order;
    }

    boolean isEmpty() {
        return blocks.isEmpty();
    }

    int first() {
        return blocks.get(0).places[0];
    }

    /** Returns the stored slot that compares equal to this one, or -1. */
    int find(int place) {
        if (isEmpty()) {
            return -1;
        }
        Block block = search(place);
        return at < block.size && order.compare(block.places[at], place) == 0 ? block.places[at] : -1;
    }

    /** Adds a slot. The list must not contain an equal one. */
    void add(int place) {
        if (isEmpty()) {
            blocks.add(new Block());
        }
        Block block = search(place);
        if (block.size == MOST) {
            boolean last = at == MOST && number == blocks.size() - 1;
            int kept = last ? MOST : MOST / 2; // slots inserted in order fill whole blocks
            Block next = new Block();
            block.move(kept, next);
            blocks.add(number + 1, next);
            if (at >= kept) {
                block = next;
                number++;
                at -= kept;
            }
        }
        System.arraycopy(block.places, at, block.places, at + 1, block.size - at);
        block.places[at] = place;
        block.size++;
        at++;
    }

    /** Removes a slot, which must be present. */
    void remove(int place) {
        Block block = search(place);
        block.size--;
        System.arraycopy(block.places, at + 1, block.places, at, block.size - at);
        if (block.size == 0) {
            blocks.remove(number);
        }
        join(number);
        join(number - 1);
    }

    /** Removes an arbitrary slot, without any comparisons. */
    int removeAny() {
        Block last = blocks.get(blocks.size() - 1);
        int place = last.places[--last.size];
        if (last.size == 0) {
            blocks.remove(blocks.size() - 1);
        }
        return place;
    }

    void forEach(IntConsumer each) {
        for (Block block : blocks) {
            for (int at = 0; at < block.size; at++) {
                each.accept(block.places[at]);
            }
        }
    }

    /** Merges this block with the next if both are nearly empty. */
    private void join(int number) {
        if (number >= 0 && number + 1 < blocks.size()) {
            Block next = blocks.get(number + 1);
            if (blocks.get(number).size + next.size <= MOST / 2) {
                next.move(0, blocks.get(number));
                blocks.remove(number + 1);
            }
        }
    }

    /** Finds the slot or its insertion point, and returns its block. */
    private Block search(int place) {
        if (!endsThereToo(place)) {
            number = block(place);
            at = position(blocks.get(number), place);
        }
        return blocks.get(number);
    }

    private boolean endsThereToo(int place) {
        if (number >= blocks.size() || at > blocks.get(number).size) {
            return false;
        }
        Block block = blocks.get(number);
        if (at == 0 && number > 0) {
            return order.compare(block.places[0], place) == 0;
        }
        if (at > 0 && order.compare(block.places[at - 1], place) >= 0) {
            return false;
        }
        return at < block.size
                ? order.compare(block.places[at], place) >= 0
                : number == blocks.size() - 1 || order.compare(blocks.get(number + 1).places[0], place) > 0;
    }

    /** Returns the index of the last block that does not start after this slot, or 0. */
    private int block(int place) {
        int low = 0;
        int high = blocks.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (order.compare(blocks.get(middle).places[0], place) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the slot's position in the block, or its insertion point. */
    private int position(Block block, int place) {
        int low = 0;
        int high = block.size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (order.compare(block.places[middle], place) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
