package io.raftqueue.system.harness;

import org.junit.jupiter.api.extension.RegisterExtension;

/** The base of tests that start processes. */
public abstract class ProcessFixture {
    @RegisterExtension
    protected final Processes processes = new Processes();
}
