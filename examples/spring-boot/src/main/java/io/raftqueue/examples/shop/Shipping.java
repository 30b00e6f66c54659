package io.raftqueue.examples.shop;

import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Ships orders, eight at a time. If the handler throws or the process dies, the order is redelivered to any instance. */
@Component
class Shipping implements Handler<Order> {
    private static final Logger LOG = LoggerFactory.getLogger(Shipping.class);

    @Override
    public void handle(Delivery<Order> delivery) {
        LOG.info("shipped {}", delivery.payload());
    }
}
