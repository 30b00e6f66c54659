package io.raftqueue.pages;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The context in which the manual's Java examples run: queues with messages, a delivery, and application methods. */
public abstract class SnippetProgram {
    /** An order, as in the pages. */
    public record Order(String id, int cents) {}

    /** The result of handling an order. */
    public record Invoice(String order) {}

    /**
     * State shared by the nodes of one example.
     *
     * @param authority signs the certificates of all nodes
     * @param worker whether the example starts a worker
     */
    public record Fixture(
            Path directory, TestAuthority authority, boolean worker, CyclicBarrier allNodes, CountDownLatch shipped) {}

    protected final Order order = new Order("A-17", 100);
    protected final Invoice invoice = new Invoice("A-17");
    protected RaftQueue<Order> orders;
    protected RaftQueue<Invoice> invoices;
    protected RaftQueue<String> mails;
    protected Delivery<Order> delivery;
    private Fixture fixture;
    private String self;
    private HttpAdapter http;

    /** The node of {@link #orders}. */
    protected RaftNode node;

    /** The example itself. */
    protected abstract void run() throws Exception;

    final void runAs(String nodeName, Fixture common) throws Exception {
        self = nodeName;
        fixture = common;
        try (RaftNode temporary = RaftNode.temporary()) {
            node = temporary;
            orders = temporary.queue("orders", Order.class);
            invoices = temporary.queue("invoices", Invoice.class);
            mails = temporary.queue("mails", PayloadCodec.string());
            orders.sendAll(List.of(new Order("A-1", 990), new Order("A-2", 1290), new Order("A-3", 50)));
            delivery = orders.lease();
            run();
        } finally {
            if (http != null) {
                http.close();
            }
        }
    }

    /** The HTTP address of {@link #node}, for clients. */
    protected final String server() {
        http = HttpAdapter.builder(node).address("localhost:0").start();
        return http.address();
    }

    /** Replaces {@link System#getenv(String)}. */
    protected final String environment(String name) {
        return Map.of("NODE", self).get(name);
    }

    /** Replaces {@link Path#of} with a temporary path of this node. */
    protected final Path tempPath(String path) {
        Path resolved = fixture.directory().resolve(self).resolve(path.replaceFirst("^/", ""));
        return path.endsWith(".pem") ? certificate(resolved) : resolved;
    }

    private Path certificate(Path file) {
        try {
            Files.createDirectories(file.getParent());
            return fixture.authority().member(self).writeTo(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    protected final void ship(Object shipped) {
        fixture.shipped().countDown();
    }

    /** Replaces {@link Worker#join()}: waits until an order was shipped, then closes the worker. */
    protected final void stop(Worker worker) throws InterruptedException, BrokenBarrierException, TimeoutException {
        awaitShipping();
        worker.close();
        worker.join();
    }

    /** Stands in for the application: one node sends an order, and all wait until it has been shipped. */
    @SuppressWarnings("unchecked")
    protected final void serve(RaftQueue<?> queue)
            throws InterruptedException, BrokenBarrierException, TimeoutException {
        queue.awaitReady(Duration.ofSeconds(30));
        if (self.equals("node01")) {
            ((RaftQueue<Order>) queue).send(order);
        } else if (self.equals("node03") && !fixture.worker()) {
            ship(queue.take());
        }
        awaitShipping();
    }

    private void awaitShipping() throws InterruptedException, BrokenBarrierException, TimeoutException {
        if (fixture.shipped().await(30, TimeUnit.SECONDS)) {
            fixture.allNodes().await(30, TimeUnit.SECONDS);
        } else {
            throw new AssertionError("the order was not shipped");
        }
    }
}
