package io.raftqueue.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.google.gson.Gson;
import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The results of a queue whose payloads have the application's own mapper. */
class JsonResultsTest {
    private static final Invoice INVOICE = new Invoice("A-1", 990);

    @AutoClose
    private static RaftNode node;

    private static RaftQueue<String> jobs;

    record Invoice(String orderId, int totalCents) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    record Statement(List<Invoice> openInvoices) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes({@JsonSubTypes.Type(Paid.class), @JsonSubTypes.Type(Refunded.class)})
    interface Booking {}

    record Paid(int cents) implements Booking {}

    record Refunded(int cents) implements Booking {}

    static class WithoutGetters {
        int totalCents;
    }

    @BeforeAll
    static void start() {
        node = RaftNode.temporary();
        ObjectMapper mapper = new ObjectMapper()
                .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .setVisibility(PropertyAccessor.FIELD, Visibility.NON_PRIVATE);
        jobs = node.queue("jobs", JsonCodec.of(String.class, mapper));
        jobs.changeSettings(Map.of("keepOutcomes", "1h"));
    }

    private static MessageOutcome finishWith(Object result) throws InterruptedException {
        jobs.send("job");
        Delivery<String> job = jobs.lease();
        job.setResult(result);
        job.ack();
        return jobs.outcome(job.id());
    }

    @Test
    void fieldsAreWrittenAsReleasedReadersExpectThem() throws Exception {
        MessageOutcome outcome = finishWith(INVOICE);

        assertThat(outcome.result(PayloadCodec.string())).isEqualTo("{\"orderId\":\"A-1\",\"totalCents\":990}");
        assertThat(outcome.result(Invoice.class)).isEqualTo(INVOICE);
    }

    @Test
    void theMapperThatKnowsMoreOfAResultReadsIt() throws Exception {
        Map<String, Object> foreign = Map.of("order_id", "A-1", "total_cents", 990, "added", 1, "later", 2);

        assertThat(finishWith(foreign).result(Invoice.class)).isEqualTo(INVOICE);
        assertThat(finishWith(Map.of("open_invoices", List.of(foreign))).result(Statement.class))
                .isEqualTo(new Statement(List.of(INVOICE)));
        assertThat(finishWith(Map.of("orderId", "A-1", "totalCents", 990, "added", 1))
                        .result(Invoice.class))
                .isEqualTo(INVOICE);
    }

    @Test
    void aMalformedFieldIsNotHiddenByAMapperThatIgnoresIt() throws Exception {
        MessageOutcome outcome = finishWith(Map.of("totalCents", "many"));

        assertThatThrownBy(() -> outcome.result(Invoice.class)).isInstanceOf(CodecException.class);
    }

    @Test
    void theQueuesMapperWritesWhatTheDefaultOneCannot() throws Exception {
        var result = new WithoutGetters();
        result.totalCents = 990;

        assertThat(finishWith(result).result(WithoutGetters.class).totalCents).isEqualTo(990);
    }

    @Test
    void valuesInContainersKeepTheirTypeIds() throws Exception {
        List<Booking> bookings = List.of(new Paid(990), new Refunded(990));

        assertThat(finishWith(bookings).result(Booking[].class)).containsExactlyElementsOf(bookings);
        assertThat(finishWith(Map.of("today", bookings))
                        .result(JsonCodec.of(new TypeReference<Map<String, List<Booking>>>() {})))
                .containsEntry("today", bookings);
    }

    @Test
    void gsonWritesAnOutcomeAsJacksonDoes() throws Exception {
        MessageOutcome outcome = finishWith(INVOICE);

        assertThat(new Gson().toJson(outcome))
                .contains("\"result\":{\"orderId\"")
                .isEqualTo(new ObjectMapper().writeValueAsString(outcome))
                .isEqualTo(new tools.jackson.databind.ObjectMapper().writeValueAsString(outcome));
    }
}
