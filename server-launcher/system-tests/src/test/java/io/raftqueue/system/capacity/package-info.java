/**
 * The capacity test: it compares a server's accounts with the heap, disk and work that the process really uses.
 *
 * <p>A {@code Shape} gives each {@code Dimension} of a workload a value, and {@code RandomShapes} draws one from a seed.
 * {@code CapacityRun} drives the servers with it, and collects the {@code Violations} of the five invariants.
 *
 * <p>To cover a new feature, add a constant to {@code MessageOption}, {@code WorkerBehavior}, {@code ConnectionKind} or
 * {@code Width}. Seeds then draw it, and fixed shapes can name it.
 */
package io.raftqueue.system.capacity;
