package io.raftqueue.internal.engine.log;

/**
 * A member's checkpoint of the cluster's clocks, used after a full cluster outage: see {@link ClockFile}.
 *
 * @param term the term in which its leader reported the time
 * @param time the cluster's time, in milliseconds
 * @param wallAhead how far this machine's wall clock was ahead of the cluster wall clock, in milliseconds
 * @param shared whether all members of the cluster supported the cluster wall clock
 */
public record ClockCheckpoint(long term, long time, long wallAhead, boolean shared) {}
