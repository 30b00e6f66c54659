package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A disk that can stall one operation by running a task before it, on the calling thread. Operations are named like
 * "create name", "write name", "read name", "force name", "rename from to", "delete name", "sync". Other threads can
 * use the disk meanwhile. An {@link UncheckedIOException} from the task fails the operation.
 */
final class SlowDisk {
    private static final Set<String> STALLABLE =
            Set.of("create", "open", "write", "read", "force", "rename", "delete", "sync");

    private record Delay(Predicate<String> operation, Runnable task) {}

    /** The view of the disk whose operations can be stalled. */
    final DiskDirectory directory;

    private final DiskDirectory disk;
    private final AtomicReference<Delay> next = new AtomicReference<>();
    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();

    private volatile boolean skipZeros;

    SlowDisk(DiskDirectory disk) {
        this.disk = disk;
        directory = wrap(DiskDirectory.class, disk);
    }

    /** Runs the task before the next operation of this kind, once. */
    void before(Predicate<String> operation, Runnable task) {
        next.set(new Delay(operation, task));
    }

    /** Blocks the next operation of this kind until the latch opens. The result completes once it is blocked. */
    CompletableFuture<Void> stallBefore(Predicate<String> operation, CountDownLatch resume) {
        var stalled = new CompletableFuture<Void>();
        before(operation, () -> {
            stalled.complete(null);
            Threads.waitFor(resume);
        });
        return stalled;
    }

    long bytesRead() {
        return bytesRead.get();
    }

    /** Leaves holes in snapshot files in place of zeros, so that a huge one takes no space. */
    void skipZerosOfSnapshots() {
        skipZeros = true;
    }

    long reads() {
        return reads.get();
    }

    private void beforeOperation(String operation) throws IOException {
        Delay delay = next.get();
        if (delay != null && delay.operation.test(operation) && next.compareAndSet(delay, null)) {
            try {
                delay.task.run();
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private <T> T wrap(Class<T> type, T target) {
        return Proxies.of(type, (proxy, method, arguments) -> {
            if (method.isDefault()) { // so that each of its reads and writes is an operation
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            Object result = perform(target, method, arguments == null ? new Object[0] : arguments);
            return result instanceof DiskFile file ? wrap(DiskFile.class, file) : result;
        });
    }

    private Object perform(Object target, Method method, Object[] arguments) throws Throwable {
        String verb = method.getName();
        if (STALLABLE.contains(verb)) {
            Stream<?> names = target instanceof DiskFile file ? Stream.of(file.name()) : Stream.of(arguments);
            String operation = verb + names.map(name -> " " + name).collect(Collectors.joining());
            beforeOperation(operation);
            if (skipZeros && operation.startsWith("write snapshot-")) {
                var source = (ByteBuffer) arguments[0];
                int length = source.remaining();
                if (source.equals(ByteBuffer.allocate(length))) {
                    source.position(source.limit());
                    return length;
                }
            }
        }
        synchronized (disk) {
            Object result = Proxies.forward(target, method, arguments);
            if (verb.equals("read")) {
                bytesRead.addAndGet((int) result);
                reads.incrementAndGet();
            }
            return result;
        }
    }
}
