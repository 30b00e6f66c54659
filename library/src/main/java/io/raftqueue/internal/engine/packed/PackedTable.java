package io.raftqueue.internal.engine.packed;

import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A table of longs, sorted by a unique key: the first column, and optionally the second as a subkey, both signed. It is a
 * copy-on-write B+ tree of {@link Page}s, so a column takes only the bytes by which adjacent rows differ, an operation
 * copies at most a few kilobytes, and a copy of the whole table takes constant time.
 *
 * <p>Not thread-safe, but a frozen copy may be read by another thread: see {@link Image#freeze}.
 */
public final class PackedTable {
    /** Marks the nodes that a table may change in place. */
    static final class Owner {
        /** Receives the size of each node that had to be copied. */
        private final LongConsumer onCopy;

        Owner(LongConsumer onCopy) {
            this.onCopy = onCopy;
        }
    }

    /** Of all tables that were never copied, which therefore share no nodes. */
    private static final Owner FIRST_OWNER = new Owner(bytes -> {});

    private final boolean hasSubkey;
    private Owner owner = FIRST_OWNER;
    private @Nullable Node root;
    private int size;
    private long heapBytes;

    private PackedTable(boolean hasSubkey) {
        this.hasSubkey = hasSubkey;
    }

    /** Creates a table whose key is its first column. Its methods ignore subkeys. */
    public static PackedTable withKey() {
        return new PackedTable(false);
    }

    /** Creates a table whose key is its first two columns. */
    public static PackedTable withSubkey() {
        return new PackedTable(true);
    }

    /** Returns an independent copy. */
    public PackedTable copy() {
        return copy(new Owner(owner.onCopy));
    }

    /** @param newOwner for this table; it must own none of its nodes */
    PackedTable copy(Owner newOwner) {
        PackedTable copy = new PackedTable(hasSubkey);
        copy.owner = new Owner(FIRST_OWNER.onCopy);
        copy.root = root;
        copy.size = size;
        copy.heapBytes = heapBytes;
        owner = newOwner;
        return copy;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the memory of the rows. It depends on the order of past changes, so replicated rules must not use it. */
    public long heapBytes() {
        return heapBytes;
    }

    public @Nullable Row find(long key) {
        return find(key, 0);
    }

    public @Nullable Row find(long key, long subkey) {
        Node node = root;
        while (node instanceof Branch branch) {
            node = branch.child(branch.positionOf(key, subkey));
        }
        if (node instanceof Page page) {
            int at = page.search(key, subkey);
            return at < 0 ? null : new Row(this, page, at);
        }
        return null;
    }

    public @Nullable Row first() {
        return ceiling(Long.MIN_VALUE);
    }

    /** Returns the first row with at least this key, whatever its subkey. */
    public @Nullable Row ceiling(long key) {
        return root == null ? null : search(root, key, hasSubkey ? Long.MIN_VALUE : 0, 0, null, 0);
    }

    /** Returns the first row with at least this key and subkey. */
    public @Nullable Row ceiling(long key, long subkey) {
        return root == null ? null : search(root, key, subkey, 0, null, 0);
    }

    @Nullable
    Row higher(Row row) {
        return root == null ? null : search(root, row.get(0), hasSubkey ? row.get(1) : 0, 1, null, 0);
    }

    /** Returns the first row that has at least this key and matches. The table must have no subkey. */
    public @Nullable Row firstMatch(Summary summary, long wanted, long fromKey) {
        return root == null ? null : search(root, fromKey, 0, 0, summary, wanted);
    }

    /** @param skip 1 to exclude the row with this key */
    private @Nullable Row search(Node node, long key, long subkey, int skip, @Nullable Summary summary, long wanted) {
        if (summary != null && !summary.matches(summarize(node, summary), wanted)) {
            return null;
        }
        if (node instanceof Branch branch) {
            Row found = null;
            for (int at = branch.positionOf(key, subkey); at < branch.size && found == null; at++) {
                found = search(branch.child(at), key, subkey, skip, summary, wanted);
            }
            return found;
        }
        Page page = (Page) node;
        int at = page.search(key, subkey);
        at = at < 0 ? ~at : at + skip;
        at = summary == null ? at : page.firstMatch(summary, wanted, at);
        return at < page.size ? new Row(this, page, at) : null;
    }

    /** Returns the last row with at most this key, whatever its subkey. */
    public @Nullable Row floor(long key) {
        return floor(key, Long.MAX_VALUE);
    }

    public @Nullable Row floor(long key, long subkey) {
        return root == null ? null : floor(root, key, subkey);
    }

    private @Nullable Row floor(Node node, long key, long subkey) {
        if (node instanceof Branch branch) {
            Row found = null;
            for (int at = branch.positionOf(key, subkey); at >= 0 && found == null; at--) {
                found = floor(branch.child(at), key, subkey);
            }
            return found;
        }
        Page page = (Page) node;
        int at = page.search(key, subkey);
        return at == ~0 ? null : new Row(this, page, at < 0 ? ~at - 1 : at);
    }

    /** Visits the rows in order. The action must not change the table. */
    public void forEach(Consumer<Row> action) {
        for (Row row = first(); row != null; row = row.next()) {
            action.accept(row);
        }
    }

    /** Returns the summary of all rows. Only nodes that have changed since the last call are read again. */
    public long summarize(Summary summary) {
        return root == null ? summary.ofNothing() : summarize(root, summary);
    }

    private long summarize(Node node, Summary summary) {
        if (!node.hasSummary(summary.number)) {
            long value = summary.ofNothing();
            if (node instanceof Branch branch) {
                for (int at = 0; at < branch.size; at++) {
                    value = summary.combine(value, summarize(branch.child(at), summary));
                }
            } else {
                value = ((Page) node).summarize(summary);
            }
            node.cacheSummary(summary.number, value);
        }
        return node.summary(summary.number);
    }

    /** Adds a row, or replaces the one with its key. All rows of a table have the same number of columns, at most 31. */
    public void put(long... row) {
        if (root == null) {
            if (row.length > Page.MAX_COLUMNS) {
                throw new IllegalArgumentException("a row of " + row.length + " columns");
            }
            root = new Page(owner, hasSubkey, row);
            heapBytes = root.heapBytes();
            size = 1;
            return;
        }
        Node top = writable(root);
        root = top;
        Node upper = put(top, row, true);
        if (upper != null) {
            Branch branch = new Branch(owner, top);
            branch.insert(1, upper);
            heapBytes += branch.heapBytes();
            root = branch;
        }
    }

    /**
     * @param last whether no node follows
     * @return the node to insert after this one, if it was split
     */
    private @Nullable Node put(Node node, long[] row, boolean last) {
        long subkey = hasSubkey ? row[1] : 0;
        long before = node.heapBytes();
        Node upper;
        if (node instanceof Branch branch) {
            int at = branch.positionOf(row[0], subkey);
            Node added = put(writable(branch, at), row, last && at == branch.size - 1);
            upper = added == null ? null : branch.insert(at + 1, added);
        } else {
            Page page = (Page) node;
            upper = put(page, page.search(row[0], subkey), row, last);
        }
        heapBytes += node.heapBytes() - before + (upper == null ? 0 : upper.heapBytes());
        return upper;
    }

    private @Nullable Page put(Page page, int found, long[] row, boolean last) {
        if (found >= 0) {
            page.replace(found, row);
            return null;
        }
        int at = ~found;
        size++;
        if (page.size < Page.MAX_ROWS) {
            page.insert(at, row);
            return null;
        } else if (last && at == page.size) { // rows that are added in order fill whole pages
            return new Page(owner, hasSubkey, row);
        }
        Page upper = page.split();
        if (at <= page.size) {
            page.insert(at, row);
        } else {
            upper.insert(at - page.size, row);
        }
        return upper;
    }

    public void remove(long key) {
        remove(key, 0);
    }

    /** Removes the row with this key, if there is one. */
    public void remove(long key, long subkey) {
        if (root == null) {
            return;
        }
        Node top = writable(root);
        remove(top, key, subkey);
        while (top instanceof Branch branch && branch.size == 1) {
            heapBytes -= branch.heapBytes();
            top = branch.child(0);
        }
        root = size == 0 ? null : top;
        heapBytes = size == 0 ? 0 : heapBytes;
    }

    private void remove(Node node, long key, long subkey) {
        if (node instanceof Branch branch) {
            int at = branch.positionOf(key, subkey);
            Node child = writable(branch, at);
            remove(child, key, subkey);
            if (child.size == 0) {
                heapBytes -= child.heapBytes();
                branch.remove(at);
            } else if (child.size < child.capacity() / 2 && !mergeIfSparse(branch, at)) {
                mergeIfSparse(branch, at - 1);
            }
            return;
        }
        Page page = (Page) node;
        int at = page.search(key, subkey);
        if (at >= 0) {
            heapBytes -= page.heapBytes();
            page.remove(at);
            heapBytes += page.heapBytes();
            size--;
        }
    }

    /** Merges a child with the next if the result is far from being split again. */
    private boolean mergeIfSparse(Branch branch, int at) {
        if (at < 0 || at + 1 >= branch.size) {
            return false;
        }
        Node next = branch.child(at + 1);
        if (branch.child(at).size + next.size > next.capacity() / 4 * 3) {
            return false;
        }
        Node child = writable(branch, at);
        heapBytes -= child.heapBytes() + next.heapBytes();
        branch.merge(at);
        heapBytes += child.heapBytes();
        return true;
    }

    private Node writable(Branch parent, int at) {
        Node child = writable(parent.child(at));
        parent.replace(at, child);
        return child;
    }

    /** Returns the node or a copy, ready to be changed. */
    private Node writable(Node node) {
        if (node.owner == owner) {
            node.discardSummaries();
            return node;
        }
        owner.onCopy.accept(node.heapBytes());
        return node.copy(owner);
    }
}
