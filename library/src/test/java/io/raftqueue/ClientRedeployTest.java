package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.ClassPaths;
import java.lang.ref.WeakReference;
import java.nio.LongBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A servlet container's pooled threads outlive the applications that they have served. */
@Tag("gate")
class ClientRedeployTest {
    /** Runs in the class loader of the deployment. */
    public static final class Application implements Consumer<String> {
        @Override
        public void accept(String server) {
            try (RaftQueue<String> queue =
                    RaftQueue.connect(PayloadCodec.string()).to(server).open()) {
                queue.send("order");
                queue.poll();
                queue.send("another");
                var handled = new CompletableFuture<String>();
                queue.subscribe(2, delivery -> handled.complete(delivery.payload()));
                handled.join();
            }
        }
    }

    @SuppressWarnings("unchecked")
    private static WeakReference<ClassLoader> deploy(String server) throws Exception {
        // The application would have to stop Logback, and a client works without the jars of JGroups.
        try (var loader = ClassPaths.without("(logback|jgroups)-.*\\.jar")) {
            assertThatThrownBy(() -> loader.loadClass("org.jgroups.JChannel"))
                    .isInstanceOf(ClassNotFoundException.class);
            Object application = loader.loadClass(Application.class.getName())
                    .getConstructor()
                    .newInstance();
            ((Consumer<String>) application).accept(server);
            return new WeakReference<>(loader);
        }
    }

    @Test
    void clientNeedsNoJGroupsAndReleasesItsClassLoader() throws Exception {
        assumeTrue(Runtime.getRuntime().maxMemory() < 16L << 30, "needs a heap that one array exceeds");
        ExecutorService requests = Executors.newSingleThreadExecutor();
        try (var node = RaftNode.temporary();
                var http = HttpAdapter.builder(node).address("localhost:0").start()) {
            WeakReference<ClassLoader> loader =
                    requests.submit(() -> deploy(http.address())).get();

            await("the class loader to be collected").until(() -> {
                assertThatThrownBy(() -> LongBuffer.allocate(Integer.MAX_VALUE - 8))
                        .as("clears soft references")
                        .isInstanceOf(OutOfMemoryError.class);
                return loader.get() == null;
            });
        } finally {
            requests.shutdown();
        }
    }
}
