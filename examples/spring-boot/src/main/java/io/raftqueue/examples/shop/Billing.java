package io.raftqueue.examples.shop;

import io.raftqueue.spring.QueueListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Bills orders, from a queue of its own. It could be another service: neither the controller nor shipping knows it. */
@Component
class Billing {
    private static final Logger LOG = LoggerFactory.getLogger(Billing.class);

    private final JdbcTemplate jdbc;

    Billing(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @QueueListener(value = "billing", topic = "orders", concurrency = 8)
    public void bill(Order order) {
        if (jdbc.update("INSERT INTO invoices VALUES (?, ?) ON CONFLICT DO NOTHING", order.id(), order.cents()) == 1) {
            LOG.info("billed {}", order);
        }
    }
}
