package io.raftqueue.spring.internal.outbox;

/** An index that the relay uses if the outbox table has it. Each has the rows in the order of a column and {@code seq}. */
enum OutboxIndex {
    QUEUES("queue", "has no index on its queues, so the rows of a full queue slow down those of all others"),

    /** Its column is generated from {@link OutboxCandidate#TENANT}, so that it also covers the rows of older starters. */
    TENANTS(
            "tenant_key",
            "has a backlog and lacks the optional index on its tenants, so the rows of other tenants wait longer"),

    GROUPS(
            "order_key",
            "lacks the optional index on its groups and names, so their rows slow the relay down when they pass a backlog");

    final String column;

    /** What the log says about a table without this index. */
    final String absence;

    OutboxIndex(String column, String absence) {
        this.column = column;
        this.absence = absence;
    }
}
