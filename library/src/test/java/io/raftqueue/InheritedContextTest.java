package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A thread outlives the request that caused its creation, so it must keep nothing of that request. */
class InheritedContextTest {
    /** Covers the threads of the JDK's pools, JGroups and Undertow too, which no architecture rule can see. */
    @ParameterizedTest
    @EnumSource(Transport.class)
    @Tag("gate")
    void noThreadInheritsAThreadLocal(Transport transport, @TempDir Path directory) throws Exception {
        List<Throwable> inheritances = new CopyOnWriteArrayList<>();
        var customer = new InheritableThreadLocal<String>() {
            @Override
            protected String childValue(String value) {
                inheritances.add(new Throwable("a thread inherits " + value));
                return value;
            }
        };
        String members = "one=127.0.0.1:" + FreePorts.one();
        customer.set("acme");
        try (var node = RaftNode.builder()
                        .id("one")
                        .members(members)
                        .transport(transport)
                        .directory(directory)
                        .start();
                var http = HttpAdapter.builder(node).address("127.0.0.1:0").start();
                var client = RaftQueueClient.builder().to(http.address()).open()) {
            for (QueueProvider provider : List.of(node, client)) {
                provider.awaitReady(Duration.ofMinutes(1));
                RaftQueue<String> jobs = provider.queue("jobs", String.class);
                for (boolean virtual : List.of(false, true)) {
                    var seen = new CompletableFuture<String>();
                    jobs.sendAsync("job").get();
                    try (var worker = jobs.subscribe(
                            WorkerOptions.of(1).virtualThreads(virtual), job -> seen.complete(customer.get()))) {
                        assertThat(seen.get()).isNull();
                    }
                }
            }
        } finally {
            customer.remove();
        }
        if (!inheritances.isEmpty()) {
            throw new AssertionError(inheritances.size() + " threads have inherited a value", inheritances.get(0));
        }
    }

    @Test
    void aPoolKeepsTheClassLoaderOfItsOwnerWhoeverMakesItGrow() throws Exception {
        ThreadFactory pool = DaemonThreads.named("pool");
        var created = new CompletableFuture<Thread>();
        var request = new Thread(() -> created.complete(pool.newThread(() -> {})));
        request.setContextClassLoader(new ClassLoader() {});
        request.start();

        assertThat(created.get().getContextClassLoader())
                .isSameAs(Thread.currentThread().getContextClassLoader());
    }
}
