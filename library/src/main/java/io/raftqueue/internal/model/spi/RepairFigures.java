package io.raftqueue.internal.model.spi;

/** The keys of a node's figures about damage, because the released enum of figures cannot grow. */
public final class RepairFigures {
    public static final String DAMAGED_FILES = "damaged_files";
    public static final String MISSING_BODIES = "missing_bodies";
    /** Absent until the first pass is complete. */
    public static final String VERIFIED_SECONDS = "verified_seconds";

    /** How often the node has found damage since its start. Absent until then. */
    public static final String FINDINGS = "damage_findings";

    private RepairFigures() {}
}
