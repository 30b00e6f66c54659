package io.raftqueue.examples.shop;

import io.raftqueue.spring.QueueListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Ships orders. After a crash an order may be delivered again, so the primary key of shipments drops repeats. */
@Component
class Shipping {
    private static final Logger LOG = LoggerFactory.getLogger(Shipping.class);

    private final JdbcTemplate jdbc;

    Shipping(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @QueueListener(value = "shipping", topic = "orders", concurrency = 8)
    public void ship(Order order) {
        if (jdbc.update("INSERT INTO shipments VALUES (?) ON CONFLICT DO NOTHING", order.id()) == 1) {
            LOG.info("shipped {}", order);
        }
    }
}
