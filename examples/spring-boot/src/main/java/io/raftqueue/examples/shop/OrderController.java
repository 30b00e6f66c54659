package io.raftqueue.examples.shop;

import io.raftqueue.spring.QueueTemplate;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Accepts orders. An order is both stored and published to the topic {@code orders}, or neither. */
@RestController
class OrderController {
    private final JdbcTemplate jdbc;
    private final QueueTemplate queues;

    OrderController(JdbcTemplate jdbc, QueueTemplate queues) {
        this.jdbc = jdbc;
        this.queues = queues;
    }

    @PostMapping("/orders")
    @ResponseStatus(HttpStatus.ACCEPTED)
    @Transactional
    public void place(@RequestBody Order order) {
        int inserted =
                jdbc.update("INSERT INTO orders VALUES (?, ?) ON CONFLICT DO NOTHING", order.id(), order.cents());
        if (inserted == 1) { // otherwise the request is a retry
            queues.sendOnCommit("orders", order);
        }
    }
}
