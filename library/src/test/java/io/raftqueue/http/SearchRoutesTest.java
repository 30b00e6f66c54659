package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Finding messages, grouping dead letters by error, and acting on a selection of them. */
class SearchRoutesTest {
    @AutoClose
    private final SingleNodeFixture lone = new SingleNodeFixture();

    private final RaftQueue<String> orders = lone.queue();
    private final HttpAdapter http = lone.serve();

    private RawHttp.RawResponse request(String method, String path) throws IOException {
        return RawHttp.once(http.address(), method + " /queues/" + path + " HTTP/1.1", List.of(), new byte[0]);
    }

    private JsonNode json(String method, String path) throws IOException {
        RawHttp.RawResponse response = request(method, "orders/" + path);
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        return response.json();
    }

    /** Follows the cursor to the end, and returns all responses. */
    private List<JsonNode> scan(String method, String path) throws IOException {
        var pages = new ArrayList<>(List.of(json(method, path)));
        for (JsonNode page = pages.get(0); page.has("cursor"); pages.add(page)) {
            page = json(method, path + "&cursor=" + page.path("cursor").asText());
        }
        return pages;
    }

    private List<String> found(String query) throws IOException {
        return scan("GET", "messages:search?" + query).stream()
                .flatMap(page -> page.path("messages").findValuesAsText("id").stream())
                .toList();
    }

    private static long sum(List<JsonNode> pages, String field) {
        return pages.stream().mapToLong(page -> page.path(field).asLong()).sum();
    }

    private void deadLetter(String error) {
        orders.send("order");
        orders.leaseAsync(Duration.ofSeconds(10)).join().reject(error);
    }

    @Test
    void messagesAreFoundInEveryState() throws IOException {
        deadLetter("no stock for A-17");
        orders.send("leased", SendOptions.none().key("A-17"));
        var unused = orders.leaseAsync(Duration.ofSeconds(10)).join();
        orders.send("Größe of a-17", SendOptions.none().delay(Duration.ofHours(1)));
        orders.send("grouped", SendOptions.none().group("A-17"));
        orders.send("other", SendOptions.none().header("order", "A-170"));

        assertThat(found("text=A-17&limit=2")).containsExactly("1", "2", "3", "4", "5");
        assertThat(found("text=GR%C3%96")).containsExactly("3");
        assertThat(found("text=A-17&state=ready")).containsExactly("4", "5");
        assertThat(found("key=A-17")).containsExactly("2");
        assertThat(found("group=A-17")).containsExactly("4");
        assertThat(found("header=order=A-170")).containsExactly("5");
        assertThat(found("header=order")).containsExactly("5");
        assertThat(found("header=order=A-17")).isEmpty();
        assertThat(json("GET", "messages/1").path("error").asText()).isEqualTo("no stock for A-17");
        assertThat(json("GET", "messages/3").path("state").asText()).isEqualTo("delayed");
        orders.delete(3);
        assertThat(request("GET", "orders/messages/3").status()).isEqualTo(404);
    }

    @Test
    void aScanIsBoundedAndEndsAlthoughSendsContinue() throws IOException {
        for (int batch = 0; batch < 5; batch++) {
            orders.sendAll(IntStream.rangeClosed(500 * batch + 1, 500 * batch + 500)
                    .mapToObj(i -> "n" + i)
                    .toList());
        }
        JsonNode page = json("GET", "messages:search?text=n2500&scan=1000");
        assertThat(page.path("scanned").asInt()).isBetween(1, 1_000);
        assertThat(page.path("total").asInt()).isEqualTo(2_500);
        long scanned = page.path("scanned").asLong();
        while (page.has("cursor")) {
            orders.send("n2500 again");
            page = json(
                    "GET",
                    "messages:search?text=n2500&scan=1000&cursor="
                            + page.path("cursor").asText());
            scanned += page.path("scanned").asLong();
        }
        assertThat(scanned).isEqualTo(2_500);
        assertThat(page.path("messages").findValuesAsText("id")).containsExactly("2500");
    }

    @Test
    void deadLettersAreRequeuedAndDeletedByErrorOrSelection() throws IOException {
        for (int i = 1; i <= 9; i++) {
            deadLetter(i % 3 == 0 ? "HTTP 503 from host" + i : "no customer " + i);
        }
        JsonNode errors = json("GET", "errors?timeout=60s").path("errors");
        assertThat(errors.findValuesAsText("pattern")).containsExactly("no customer #", "HTTP 503 from #");
        assertThat(errors.findValuesAsText("count")).containsExactly("6", "3");
        assertThat(errors.path(1).path("example").asText()).isEqualTo("HTTP 503 from host3");
        List<String> ids = errors.findValuesAsText("id");
        assertThat(found("error=" + ids.get(1))).containsExactly("3", "6", "9");

        assertThat(sum(scan("POST", "dead-letters:requeue?scan=4&error=" + ids.get(1)), "requeued"))
                .isEqualTo(3);
        assertThat(found("state=ready")).containsExactly("3", "6", "9");
        assertThat(json("POST", "dead-letters:delete?ids=1,3,1,99").toString()).isEqualTo("{\"deleted\":1}");
        assertThat(json("POST", "dead-letters:requeue?ids=2,4").toString()).isEqualTo("{\"requeued\":2}");
        assertThat(sum(scan("POST", "dead-letters:delete?error=" + ids.get(0)), "deleted"))
                .isEqualTo(3);
        assertThat(found("limit=100")).containsExactly("2", "3", "4", "6", "9");
    }

    @ParameterizedTest
    @CsvSource({
        "POST, orders/dead-letters:delete, 400",
        "POST, orders/dead-letters:delete?error=, 400",
        "POST, orders/dead-letters:delete?ids=, 400",
        "POST, orders/dead-letters:requeue?ids=1&error=0123456789ab, 400",
        "GET, orders/messages:search?cursor=7, 400",
        "GET, missing/errors, 404",
        "POST, missing/dead-letters:requeue?ids=1, 404"
    })
    void invalidRequestsAreRejected(String method, String path, int status) throws IOException {
        deadLetter("kept");
        assertThat(request(method, path).status()).isEqualTo(status);
        assertThat(orders.deadLetters().size()).isEqualTo(1);
    }
}
