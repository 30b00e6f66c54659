package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Resolves one address on another thread, because a slow DNS server must not stall its caller. Thread-safe. */
public final class NameLookup {
    private final HostPort name;
    private final List<String> unresolved;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile List<String> addresses;

    /** Only the thread that has set {@link #running} uses it. */
    private int attempt;

    public NameLookup(String address) {
        this.name = HostPort.parse("address", address, HostPort.Use.CONNECT);
        this.unresolved = List.of(address);
        this.addresses = unresolved;
    }

    /** See {@link PeerNetwork#resolve}. */
    public List<String> poll() {
        if (running.compareAndSet(false, true)) {
            try {
                DaemonThreads.create("raftqueue-dns", this::lookUp).start();
            } catch (OutOfMemoryError noThread) { // the next call tries again
                running.set(false);
            }
        }
        return addresses;
    }

    private void lookUp() {
        try {
            addresses = name.resolveAll(attempt++).stream()
                    .map(found -> new HostPort(found.getAddress().getHostAddress(), name.port()).toString())
                    .distinct()
                    .sorted()
                    .toList();
        } catch (UnknownHostException e) {
            addresses = unresolved; // the connection to that name reports the problem
        } finally {
            running.set(false);
        }
    }
}
