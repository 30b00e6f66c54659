package io.raftqueue.internal.engine.consensus;

/** Decides which engine each server of a simulated cluster runs. */
public interface EngineAssignment {
    /** Returns the engine of the server that starts in this slot. */
    SimulatedEngine onStart(int slot);

    default void onElected(int slot) {}
}
