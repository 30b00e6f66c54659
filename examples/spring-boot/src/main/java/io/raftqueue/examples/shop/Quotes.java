package io.raftqueue.examples.shop;

import io.raftqueue.MessageOutcome;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueTemplate;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.CompletableFuture;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Prices an order in the background. Any instance can compute the quote, and any can serve its status and result. */
@RestController
class Quotes {
    private static final long SHIPPING_CENTS = 490;

    private final QueueTemplate queues;

    record Quote(long totalCents, LocalDate validUntil) {}

    Quotes(QueueTemplate queues) {
        this.queues = queues;
    }

    @PostMapping("/quotes")
    long request(@RequestBody Order order) {
        return queues.send("quotes", order);
    }

    @GetMapping("/quotes/{id}")
    CompletableFuture<MessageOutcome> status(@PathVariable long id) {
        return queues.queue("quotes", Order.class).outcomeAsync(id, Duration.ofSeconds(10));
    }

    @QueueListener("quotes")
    Quote quote(Order order) {
        return price(order);
    }

    private static Quote price(Order order) {
        return new Quote(
                order.cents() + SHIPPING_CENTS, LocalDate.now(ZoneOffset.UTC).plusDays(14));
    }
}
