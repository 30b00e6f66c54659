package io.raftqueue.examples.shop;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Accepts orders. An accepted order is on disk on a majority of the instances. */
@RestController
class OrderController {
    private final RaftQueue<Order> orders;

    OrderController(RaftQueue<Order> orders) {
        this.orders = orders;
    }

    /** The order id is the idempotency key, so a retried order is stored once. */
    @PostMapping("/orders")
    @ResponseStatus(HttpStatus.ACCEPTED)
    void take(@RequestBody Order order) {
        orders.send(order, SendOptions.none().key(order.id()));
    }

    @ExceptionHandler
    ProblemDetail notStored(RaftQueueException e) {
        return e.retry() == RaftQueueException.Retry.USELESS
                ? ProblemDetail.forStatusAndDetail(HttpStatus.UNPROCESSABLE_ENTITY, "The order cannot be stored.")
                : ProblemDetail.forStatusAndDetail(HttpStatus.SERVICE_UNAVAILABLE, "Send the order again.");
    }
}
