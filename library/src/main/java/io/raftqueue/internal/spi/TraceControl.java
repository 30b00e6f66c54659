package io.raftqueue.internal.spi;

import io.raftqueue.Tracing;

/** Lets a framework bring its tracer to a node or client of this library that it may not have built. */
public interface TraceControl {
    /** Propagates traces with these hooks from now on, unless the builder was given others. */
    void defaultTracing(Tracing tracing);
}
