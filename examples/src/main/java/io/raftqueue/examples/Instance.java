package io.raftqueue.examples;

import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;

/**
 * One of any number of instances of a service, as a client of the README's three nodes. It sends an order, and ships
 * the orders of all instances, four at a time. Start and stop as many as you like.
 *
 * <pre>java -cp examples/target/examples.jar io.raftqueue.examples.Instance [HOST:PORT,HOST:PORT]</pre>
 */
public final class Instance {
    private static final String NODES = "localhost:3000,localhost:3002,localhost:3004";
    private static final int CONCURRENCY = 4;

    /** The payload, stored as JSON. */
    record Order(String id, int cents) {}

    private Instance() {}

    /** Runs until the process is stopped. */
    public static void main(String[] args) throws InterruptedException {
        try (RaftQueue<Order> orders = RaftQueue.connect(Order.class)
                        .to(args.length == 0 ? NODES : args[0])
                        .queue("shop")
                        .open();
                Worker worker =
                        orders.subscribe(CONCURRENCY, order -> System.out.println("shipped " + order.payload()))) {
            System.out.println("took order " + orders.send(new Order("A-1", 990)));
            worker.join(); // until SIGTERM or Ctrl-C, after which running handlers finish
        }
    }
}
