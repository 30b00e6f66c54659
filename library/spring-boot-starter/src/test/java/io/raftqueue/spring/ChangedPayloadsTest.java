package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.codec.JsonCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A payload arrives equal or its sender is warned, with the mapper of the running Spring Boot. */
@Tag("gate")
@Isolated("changes the default time zone")
class ChangedPayloadsTest extends StarterFixture {
    private final TimeZone originalZone = TimeZone.getDefault();

    record Invoice(java.sql.Date due, List<String> to) {
        public List<String> getRecipients() {
            return to;
        }
    }

    record Wrapped<T>(T body) {}

    static class Payment {
        private boolean isRefund;

        public boolean isRefund() {
            return isRefund;
        }
    }

    static class Invoices {
        final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

        @QueueListener("invoices")
        void receive(Wrapped<Invoice> invoice) {
            received.add(invoice);
        }
    }

    @AfterEach
    void restore() {
        TimeZone.setDefault(originalZone);
    }

    @Test
    void onlyAPayloadThatChangesCausesAWarning() throws Exception {
        TimeZone.setDefault(TimeZone.getTimeZone("America/Los_Angeles"));
        var application = applications.startEverything(Invoices.class, Applications.TEMPORARY);
        var log = applications.closeLater(new LoggedLines(JsonCodec.class));
        QueueTemplate queues = application.getBean(QueueTemplate.class);

        var invoice = new Wrapped<>(new Invoice(java.sql.Date.valueOf("2027-03-01"), List.of("Ada")));
        queues.send("invoices", invoice);
        assertThat(application.getBean(Invoices.class).received.poll(1, TimeUnit.MINUTES))
                .isEqualTo(invoice);
        var payment = new Payment();
        for (Object sound : List.of(List.of(invoice), Map.of("id", 5L), payment, payment)) {
            queues.send("other", sound);
        }
        assertThat(log.messages()).isEmpty();

        payment.isRefund = true;
        queues.send("other", payment);
        assertThat(log.messages()).singleElement().asString().contains("Payment", "isRefund changes");
    }
}
