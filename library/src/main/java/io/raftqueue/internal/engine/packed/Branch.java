package io.raftqueue.internal.engine.packed;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An inner node. */
final class Branch extends Node {
    static final int HEAP_BYTES = 768;

    /** Small, because a change summarizes all children again. */
    private static final int MAX_CHILDREN = 32;

    /** Has room for one child too many, until {@link #insert} splits it. */
    private final @Nullable Node[] children = new Node[MAX_CHILDREN + 1];

    /** For each child but the first, both parts of the lowest key that it may hold. */
    private final long[] bounds = new long[2 * children.length];

    private Branch(Object owner) {
        super(owner);
    }

    Branch(Object owner, Node only) {
        this(owner);
        children[size++] = only;
    }

    @Override
    Branch copy(Object newOwner) {
        Branch copy = new Branch(newOwner);
        copy.append(this, 0);
        return copy;
    }

    @Override
    int capacity() {
        return MAX_CHILDREN;
    }

    @Override
    long heapBytes() {
        return HEAP_BYTES;
    }

    @Override
    long firstKey(int column) {
        return bounds[column];
    }

    Node child(int at) {
        return Objects.requireNonNull(children[at]);
    }

    void replace(int at, Node child) {
        children[at] = child;
    }

    /** Returns the position of the child that may hold this key. */
    int positionOf(long key, long subkey) {
        int low = 0;
        int high = size - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            long bound = bounds[2 * middle];
            if (bound < key || (bound == key && bounds[2 * middle + 1] <= subkey)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Inserts a child that was split off the one before it. Returns the upper half if this branch is split too. */
    @Nullable
    Branch insert(int at, Node child) {
        move(at, at + 1);
        children[at] = child;
        bounds[2 * at] = child.firstKey(0);
        bounds[2 * at + 1] = child.firstKey(1);
        if (++size <= MAX_CHILDREN) {
            return null;
        }
        Branch upper = new Branch(owner);
        upper.append(this, size / 2);
        Arrays.fill(children, size / 2, size, null);
        size /= 2;
        return upper;
    }

    void remove(int at) {
        move(at + 1, at);
        children[--size] = null;
    }

    /** Moves the content of the next child into this one, which must be writable. */
    void merge(int at) {
        if (child(at) instanceof Branch branch) {
            int seam = branch.size;
            branch.append((Branch) child(at + 1), 0);
            System.arraycopy(bounds, 2 * (at + 1), branch.bounds, 2 * seam, 2);
        } else {
            ((Page) child(at)).append((Page) child(at + 1));
        }
        remove(at + 1);
    }

    private void move(int from, int to) {
        System.arraycopy(children, from, children, to, size - from);
        System.arraycopy(bounds, 2 * from, bounds, 2 * to, 2 * (size - from));
    }

    private void append(Branch source, int from) {
        int count = source.size - from;
        System.arraycopy(source.children, from, children, size, count);
        System.arraycopy(source.bounds, 2 * from, bounds, 2 * size, 2 * count);
        size += count;
    }
}
