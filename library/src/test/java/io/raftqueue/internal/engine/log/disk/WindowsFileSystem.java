package io.raftqueue.internal.engine.log.disk;

import java.util.Set;

/**
 * The machine's file system under the rules of Windows, which {@link WindowsRules} enforces. Wine enforces only some of
 * them, and in-memory file systems imitate only the syntax of paths.
 */
public final class WindowsFileSystem extends ForwardingFileSystem {
    private final WindowsRules rules = new WindowsRules(this);

    @Override
    public WindowsRules provider() {
        return rules;
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return Set.of("basic");
    }
}
