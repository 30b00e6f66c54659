package io.raftqueue.http;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.raftqueue.Message;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.Subscription;
import io.raftqueue.Worker;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SampleSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The web UI in a real browser, on a cluster of three. */
@Tag("browser")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("gate")
class WebUiTest {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1_500);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(2_500);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(7);

    @TempDir
    static Path directory;

    private static ClusterFixture cluster;
    private static final List<HttpAdapter> HTTPS = new ArrayList<>();
    private static Chromium chromium;
    private static String url;

    @BeforeAll
    static void start() throws InterruptedException {
        chromium = new Chromium();
        List<Integer> httpPorts = FreePorts.of(3);
        cluster = new ClusterFixture(directory, 3)
                .with((node, builder) -> builder.httpAddress("localhost:" + httpPorts.get(node - 1)));
        for (RaftNode node : cluster.startAll().nodes()) {
            HTTPS.add(HttpAdapter.builder(node)
                    .address("localhost:" + httpPorts.get(HTTPS.size()))
                    .start());
            node.awaitReady(Duration.ofSeconds(60));
        }
        url = "http://" + HTTPS.get(0).address() + "/";
    }

    @AfterAll
    static void stop() {
        HTTPS.forEach(HttpAdapter::close);
        HTTPS.clear(); // a failed test is rerun in the same JVM
        if (chromium != null) {
            chromium.close();
            cluster.close();
        }
    }

    @BeforeEach
    void deleteQueues() {
        cluster.node(1).queues().stream()
                .map(queue -> cluster.node(1).deleteQueue(queue.name()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    @AfterEach
    void assertNoErrorsOrExternalRequests() {
        chromium.closePages();
        assertThat(chromium.errors).isEmpty();
        assertThat(chromium.requests).allMatch(request -> request.startsWith("http://localhost:"));
    }

    private static RaftQueue<String> queue(String name) {
        return cluster.node(1).queue(name, PayloadCodec.string());
    }

    private static Page open(String path) {
        return chromium.open(url + path, 1280, ColorScheme.LIGHT);
    }

    /** Skips the page's wait for its next poll of the overview. */
    private static void poll(Page page) {
        Chromium.advance(page, POLL_INTERVAL);
    }

    /** Waits until the page has made a request that gets no response, and skips the wait for its timeout. */
    private static void timeOut(Page page, AtomicInteger requests, Duration timeout) {
        page.waitForCondition(() -> requests.get() > 0);
        Chromium.advance(page, timeout);
    }

    private static void assertTexts(Page page, String selector, String... texts) {
        assertThat(page.locator(selector)).hasText(texts);
    }

    private static Locator button(Page page, String name) {
        return page.getByRole(
                AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    /** Sends a message to a queue without ready ones, rejects it, and returns its ID. */
    private static long deadLetter(RaftQueue<String> queue, String payload, String error) {
        long id = queue.send(payload);
        queue.leaseAsync(Duration.ofSeconds(10)).join().reject(error);
        return id;
    }

    /** Runs first, on the empty cluster. Its screenshot is the one in the manual: copy it to server-launcher/docs. */
    @Test
    @Order(1)
    void overviewShowsMembersAndQueues() {
        Map<String, Integer> backlog = Map.of("emails", 1_240, "invoices", 37, "thumbnails", 310);
        backlog.forEach((name, size) -> queue(name).sendAll(Collections.nCopies(size, "message")));
        // Only the leader knows the lag of every member.
        Page page =
                chromium.open("http://" + cluster.node(1).status().leaderHttpAddress() + "/", 1100, ColorScheme.LIGHT);
        page.setViewportSize(1100, 650);
        try (Worker emails =
                        queue("emails").subscribe(1, delivery -> queue("emails").send(delivery.payload()));
                Worker thumbnails = queue("thumbnails")
                        .subscribe(1, delivery -> queue("thumbnails").send(delivery.payload()))) {
            for (int refresh = 0; refresh < 4; refresh++) { // rates need a few samples
                page.waitForResponse(response -> response.url().contains("overview"), () -> {});
            }
            assertTexts(page, "table.queues tbody th", "emails", "invoices", "thumbnails");
            assertThat(page.locator(".members")).containsText("node03");
            assertThat(page.locator("table.queues tbody th").last())
                    .isInViewport(new LocatorAssertions.IsInViewportOptions().setRatio(1));
            assertThat(page.locator(".chart figcaption, .members td")
                            .evaluateAll(
                                    "all => all.filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent)"))
                    .as("overflowing legends and truncated cells")
                    .isEqualTo(List.of());
            page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui.png")));
        }
    }

    @Test
    void namesPrioritiesLimitsAndOriginsAreShown() throws IOException {
        String address = HTTPS.get(0).address();
        RawHttp.once(address, "PUT /queues/jobs-failed", "{\"labels\":{\"tag:team\":\"shop\"}}");
        RawHttp.once(address, "PUT /queues/jobs", "{\"deadLetterQueue\":\"jobs-failed\",\"rateLimit\":\"1/h\"}");
        long poison = deadLetter(queue("jobs"), "poison", "no address");
        queue("jobs").send("bulk");
        queue("jobs").send("call back", SendOptions.none().name("reminder-17").priority(5));

        Page page = open("#/queues/jobs");
        assertThat(page.locator(".facts")).containsText("held back by rateLimit=1/h");
        assertTexts(page, "summary .tag", "priority 5", "reminder-17");
        page.navigate(url + "#/queues/jobs/search?name=reminder-17");
        assertTexts(page, "summary .line", "call back");

        page.navigate(url + "#/queues/jobs/settings");
        page.locator("[name=rateLimit]").fill("");
        page.locator("[name=maxLeased]").fill("3");
        button(page, "Save").click();
        assertThat(page.locator("#toast")).containsText("Changed rateLimit, maxLeased.");
        assertThat(RawHttp.once(address, "GET /queues/jobs", null).text())
                .contains("\"maxLeased\":3")
                .doesNotContain("rateLimit");

        page.navigate(url + "#/queues/jobs-failed");
        assertThat(page.locator("summary .error")).hasText("no address");
        page.locator("summary").click();
        assertThat(page.locator(".detail")).containsText("message " + poison + " of jobs, after 1 delivery");
        page.navigate(url + "#/queues/jobs-failed/settings");
        assertThat(page.locator(".settings dl")).containsText("Label tag:team");
    }

    @Test
    void tenantsAreListedWithTheirLimitsAndPurged() {
        RaftQueue<String> shared = queue("shared");
        shared.changeSettings(Map.of("paused", "false"));
        Page page = open("#/queues/shared");
        assertThat(page.locator(".tabs a:visible")).hasCount(6);
        button(page, "Send a message").click();
        page.locator("dialog textarea").first().fill("hello");
        page.locator("dialog summary").click();
        page.locator("dialog [name=tenant]").fill("<b>small</b> & co");
        button(page, "Send").click();
        assertThat(page.locator(".tabs a:visible")).hasCount(7);
        shared.changeSettings(Map.of("tenantMaxLeased", "1", "tenantMaxMessages", "1200"));
        shared.sendAll(
                Collections.nCopies(1_200, "flood"),
                payload -> SendOptions.none().tenant("acme/eu"));
        assertThat(shared.leaseAsync(9, Duration.ZERO, Duration.ofHours(1))
                        .join()
                        .all())
                .hasSize(2);
        poll(page);

        assertThat(page.locator(".facts")).containsText("held back by tenantMaxLeased=1 for tenant acme/eu");
        page.locator(".issues li", new Page.LocatorOptions().setHasText("refuses sends of tenant acme/eu"))
                .getByRole(AriaRole.LINK)
                .click();
        assertTexts(page, ".tenants tbody a", "acme/eu", "<b>small</b> & co");
        assertTexts(page, ".tenants .tag", "throttled by tenantMaxLeased", "refused by tenantMaxMessages");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-tenants.png")));

        button(page, "Purge tenant acme/eu").click();
        button(page, "Purge 1,199 messages").click();
        assertThat(page.locator("#toast")).containsText("Purged 1,199 messages of tenant acme/eu.");
        assertThat(page.locator(".tenants .tag")).hasCount(0);
        assertThat(shared.size()).isZero();

        page.locator(".tenants tbody a", new Page.LocatorOptions().setHasText("small"))
                .click();
        assertTexts(page, "summary .line", "hello");
        page.locator("summary").click();
        assertThat(page.locator(".detail dl")).containsText("Tenant<b>small</b> & co");
    }

    @Test
    void aTopicShowsItsSubscribersAndWhichOneBlocksOrDrops() {
        RaftQueue<String> events = queue("events");
        events.sendAll(List.of("early", "earlier"));
        events.addSubscription(
                Subscription.of("events-billing").where("type", "<b>paid</b>").wherePrefix("region", "eu-"));
        events.addSubscription(Subscription.of("events-audit").dropWhenFull(true));
        events.addSubscription(Subscription.of("events-search"));
        queue("events-audit").changeSettings(Map.of("maxMessages", "1"));
        queue("events-search").changeSettings(Map.of("maxMessages", "2"));
        events.send("a");
        events.send("b");

        Page page = open("#/queues/events");
        assertTexts(page, ".subscribers .tag", "drops messages", "", "blocks sends");
        assertThat(page.locator(".subscribers .filter").nth(1)).hasText("region starts with eu-; type is <b>paid</b>");
        assertThat(page.locator(".held")).containsText("still holds 2 messages");
        assertThat(page.locator(".heading .tag")).hasText("topic blocked by events-search");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-topic.png")));

        queue("events-search").purge();
        poll(page);
        assertTexts(page, ".subscribers .tag", "drops messages", "", "");
        page.locator(".subscribers a").last().click();
        assertThat(page.locator(".topics")).hasText("Subscribes to events");
        assertThat(page.locator(".subscribers")).isHidden();
    }

    @Test
    void aFinishedMessageIsFoundByItsId() {
        RaftQueue<String> exports = queue("exports");
        queue("exports-failed").changeSettings(Map.of("lease", "1m"));
        exports.changeSettings(Map.of("keepOutcomes", "1h", "deadLetterQueue", "exports-failed"));
        List<Long> ids = exports.sendAll(List.of("good", "bad"));
        var good = exports.leaseAsync(Duration.ofMinutes(1)).join();
        good.setResult(Map.of("<b>rows</b>", 12345678901234567L));
        good.ack();
        exports.leaseAsync(Duration.ofMinutes(1)).join().reject("no such customer");
        Awaitility.await().until(() -> exports.outcome(ids.get(1)).movedTo() != null);

        Page page = open("#/queues/exports/search?id=" + ids.get(0));
        assertThat(page.locator(".outcome .tag")).hasText("done");
        assertThat(page.locator(".outcome pre")).containsText("\"<b>rows</b>\": 12345678901234567");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-result.png")));

        page.locator("input[type=search]").last().fill(ids.get(1).toString());
        page.locator("input[type=search]").last().press("Enter");
        assertThat(page.locator(".outcome .error-text")).hasText("no such customer");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-outcome.png")));
        page.locator(".outcome a").click();
        assertThat(page.locator("h1")).containsText("exports-failed");
        assertThat(page.locator(".detail pre")).hasText("bad");
    }

    @Test
    void aFinishedMessageIsFoundByItsKeyAndTheFocusIsKept() {
        RaftQueue<String> reports = queue("keyed");
        reports.changeSettings(Map.of("keepOutcomes", "1h"));
        reports.send("first", SendOptions.none().key("job 1"));
        reports.send("second");
        reports.leaseAsync(Duration.ofMinutes(1)).join().ack();
        Page page = open("#/queues/keyed/search?key=other");
        assertThat(page.getByText("No message matches")).isVisible();

        page.getByLabel("Search for").fill("job 1");
        page.getByLabel("Search for").press("Enter");
        assertThat(page.locator(".outcome .tag")).hasText("done");
        assertThat(page.getByLabel("Search for")).isFocused();
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-key.png")));

        page.locator(".tabs a").first().click();
        button(page, "Purge…").press("Enter");
        button(page, "Purge 1 message").press("Enter");
        assertThat(page.getByText("No ready messages")).isVisible();
        assertThat(page.locator(".tabs [aria-current]")).isFocused();
    }

    @Test
    void aTopicSaysWhatItsActionsMeanForItsSubscribers() {
        queue("sales").send("held");
        queue("sales").addSubscription(Subscription.of("ledger").where("city", "Łódź, a=b"));
        Page page = open("#/queues/sales");

        button(page, "Pause").click();
        assertThat(page.locator("#toast .warning")).containsText("set that on its subscribers (ledger)");
        assertThat(page.locator(".heading .tag")).hasText("topic");
        assertThat(button(page, "Resume")).isVisible();
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-warning.png")));

        button(page, "Send a message").click();
        page.locator("dialog summary").click();
        page.locator("[name=headers]").fill("city");
        button(page, "Send").click();
        assertThat(page.locator("dialog .error-text")).containsText("name=value");
        page.locator("[name=headers]").fill("city = Łódź, a=b\n\ntype=paid\n");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-headers.png")));
        button(page, "Send").click();
        assertThat(page.locator("#toast")).containsText("Sent");
        assertThat(queue("ledger").peek().headers()).isEqualTo(Map.of("city", "Łódź, a=b", "type", "paid"));

        page.navigate(url + "#/queues/ledger");
        assertThat(page.locator("h1")).containsText("ledger");
        button(page, "Delete queue").click();
        assertThat(page.locator("dialog")).containsText("ends its subscription to sales");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target/web-ui-delete.png")));
    }

    @Test
    void htmlInMessagesIsEscaped() {
        String evil = "<img src=x onerror=\"document.title='owned'\"><script>document.title='owned'</script>";
        deadLetter(queue("html"), evil, evil);
        queue("html").send(evil);
        Page page = open("#/queues/html");
        page.locator("summary").first().click();
        assertThat(page.locator(".detail pre")).hasText(evil);
        page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName("Dead"))
                .click();
        page.locator("summary").first().click();
        assertThat(page.locator(".detail .error-text")).hasText(evil);
        assertThat(page.locator("img")).hasCount(0);
        assertThat(page).hasTitle("html · RaftQueue");
    }

    @Test
    void messagesAreShownAsTheyWereSent() {
        cluster.node(1).queue("forms", PayloadCodec.json(Object.class));
        Page page = open("#/queues/forms");
        assertThat(page.locator(".none").first()).containsText("There is no queue forms");
        send(page, "{\"id\":12345678901234567890,\"price\":1.0,\"all\":[]}");
        page.locator("summary").first().click();
        assertThat(page.locator(".detail pre"))
                .hasText("{\n  \"id\": 12345678901234567890,\n  \"price\": 1.0,\n  \"all\": []\n}");
    }

    @Test
    void directionOverridesAreShownInsteadOfApplied() {
        RaftQueue<String> queue = queue("reversed");
        deadLetter(queue, "a\u202eb", "failed \u202e");

        Page page = open("#/queues/reversed/dead");

        assertThat(page.locator("table.errors")).containsText("failed \\u202e");
        assertThat(page.locator("summary .line")).hasText("a\\u202eb");
    }

    @ParameterizedTest
    @ValueSource(strings = {"application/json", "text/vnd.order+json; charset=utf-8"})
    void saveGivesTheStoredBytes(String contentType) throws IOException {
        byte[] stored = "{ \"a\" : 1 }\n".getBytes(StandardCharsets.UTF_8);
        long id = cluster.node(1)
                .queue("saved", PayloadCodec.raw())
                .send(new EncodedMessage(0, stored, contentType, Map.of(), Instant.EPOCH, null));
        Page page = open("#/queues/saved/search?id=" + id);

        Path file = page.waitForDownload(() -> button(page, "Save").click()).path();

        assertThat(Files.readAllBytes(file)).isEqualTo(stored);
    }

    private static void send(Page page, String text) {
        button(page, "Send a message").click();
        page.locator("dialog textarea").first().fill(text);
        button(page, "Send").click();
        assertThat(page.locator("#toast")).containsText("Sent: ");
    }

    @Test
    void deadLettersAreRequeuedAndPurgedAfterConfirmation() {
        RaftQueue<String> orders = queue("orders");
        for (int i = 0; i < 3; i++) {
            deadLetter(orders, "order " + i, "no such customer");
        }
        Page page = open("");
        page.locator(".issues")
                .getByRole(AriaRole.LINK, new Locator.GetByRoleOptions().setName("orders"))
                .click();
        assertThat(page.locator("summary")).hasCount(3);
        assertThat(page.locator("summary").first()).containsText("no such customer");
        page.locator("summary").first().click();
        button(page, "Requeue").click();
        assertThat(page.locator("summary")).hasCount(2);
        assertThat(cluster.node(1).queueStats("orders").depth()).isEqualTo(1);
        assertThat(link(page, "Dead 2")).isVisible();

        button(page, "Purge…").click();
        assertThat(page.locator("dialog h2")).hasText("Purge 2 dead letters of orders?");
        assertThat(button(page, "Cancel")).isFocused();
        page.keyboard().press("Escape");
        assertThat(page.locator("dialog")).hasCount(0);
        assertThat(orders.deadLetters().size()).isEqualTo(2);
        button(page, "Purge…").click();
        button(page, "Purge 2 dead letters").click();
        assertThat(page.locator("#toast")).hasText("Purged 2 messages.");
        assertThat(orders.deadLetters().size()).isZero();
    }

    @Test
    void confirmationCountsMessagesThatArrivedAfterTheListWasLoaded() {
        queue("growing").send("a");
        Page page = open("#/queues/growing");
        assertThat(page.locator("summary")).hasCount(1);
        queue("growing").sendAll(List.of("b", "c"));
        poll(page);
        assertThat(link(page, "Ready 3")).isVisible();

        button(page, "Purge…").click();

        assertThat(page.locator("dialog h2")).hasText("Purge 3 messages of growing?");
    }

    @Test
    void loadingTabNeitherShowsNorBlocksAnotherTab() {
        deadLetter(queue("tabs"), "dead", "it failed");
        queue("tabs").send("ready");
        Page page = open("#/queues/tabs");
        assertThat(page.locator("summary .line")).hasText("ready");
        page.route(request -> request.contains("state=dead"), unanswered -> {});

        link(page, "Dead 1").click();

        assertThat(link(page, "Dead 1")).hasAttribute("aria-current", "page");
        assertThat(page.locator(".body")).hasText("Loading…");
        link(page, "Leased 0").click();
        assertThat(page.locator(".body")).containsText("No leased messages.");
    }

    @Test
    void changeWhileTheListIsLoadingReloadsIt() {
        queue("reloaded").send("first");
        Page page = open("#/queues/reloaded");
        assertThat(page.locator("summary")).hasCount(1);
        List<Route> held = new ArrayList<>();
        // The request for the next page follows the one that read the list.
        page.route(request -> request.contains("&from="), route -> {
            if (held.isEmpty()) {
                held.add(route);
            } else {
                route.resume();
            }
        });
        button(page, "Refresh").click();
        page.waitForCondition(() -> !held.isEmpty());

        send(page, "second");
        held.get(0).resume();

        assertThat(page.locator("summary")).hasCount(2);
    }

    @Test
    void tabOffersRefreshAfterAFailedLoad() {
        deadLetter(queue("dropped"), "dead", "it failed");
        Page page = open("#/queues/dropped");
        page.route(request -> request.contains("state=dead"), Route::abort);
        link(page, "Dead 1").click();
        assertThat(page.locator(".body .error-text")).isVisible();

        page.unrouteAll();
        button(page, "Refresh").click();

        assertThat(page.locator("summary .line")).hasText("dead");
    }

    private static Locator link(Page page, String name) {
        return page.getByRole(
                AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    @Test
    void deadLettersAreHandledByErrorBySelectionAndByEditing() {
        RaftQueue<String> parcels = queue("parcels");
        var ids = new ArrayList<Long>();
        for (int i = 1; i <= 5; i++) {
            ids.add(deadLetter(
                    parcels, "parcel " + i, i <= 3 ? "<b>no street " + i + "\n\tat Labels.print" : "too heavy"));
        }
        Page page = open("#/queues/parcels/dead");
        assertTexts(page, ".errors tbody th", "<b>no street #", "too heavy");
        page.locator("summary").first().click();
        assertThat(page.locator(".detail .error-text").innerText()).contains("1\n\tat Labels");
        button(page, "Edit and requeue…").click();
        page.locator("dialog textarea").first().fill("parcel 1, High Street");
        button(page, "Save and requeue").click();
        assertThat(page.locator("summary")).hasCount(4);
        assertThat(page.locator(".by-error .scan")).isHidden();
        assertThat(page.locator(".errors tbody tr")).hasCount(2);

        button(page, "Requeue these…").first().click();
        button(page, "Requeue 2 dead letters").click();
        assertThat(page.locator("summary")).hasCount(2);
        page.getByLabel("Select message " + ids.get(4)).check();
        button(page, "Delete selected…").click();
        button(page, "Delete 1 dead letter").click();
        assertThat(page.locator("summary")).hasCount(1);

        assertThat(parcels.browse(9))
                .extracting(message -> message.payload())
                .containsExactly("parcel 1, High Street", "parcel 2", "parcel 3");
        assertThat(parcels.deadLetters().browse(9))
                .extracting(dead -> dead.message().id())
                .containsExactly(ids.get(3));
    }

    @Test
    void errorGroupsStayUsableDuringARecount() {
        RaftQueue<String> refunds = queue("refunds");
        for (String error : List.of("declined", "declined", "declined", "declined", "expired", "expired")) {
            deadLetter(refunds, "refund", error);
        }
        Page page = open("#/queues/refunds/dead");
        Locator counts = page.locator(".errors tbody td:nth-child(2)");
        assertThat(counts).hasText(new String[] {"4", "2"});
        // Keeps the recount running, by answering with pages that have a successor.
        var counting = new AtomicBoolean(true);
        page.route(request -> request.contains("/errors?"), route -> {
            if (counting.get()) {
                route.fulfill(new Route.FulfillOptions()
                        .setBody("{\"errors\":[],\"scanned\":0,\"total\":6,\"cursor\":\"next\"}"));
            } else {
                route.resume(
                        new Route.ResumeOptions().setUrl(route.request().url().replace("&cursor=next", "")));
            }
        });

        page.locator("summary").first().click();
        button(page, "Requeue").click();

        assertThat(page.locator("summary")).hasCount(5);
        assertThat(counts).hasText(new String[] {"4", "2"});
        assertThat(page.getByText("These counts may be outdated")).isVisible();
        button(page, "Delete these…").last().click();
        assertThat(page.locator("dialog h2")).hasText("Delete all dead letters with this error?");
        button(page, "Delete all with this error").click();
        assertThat(page.locator("summary")).hasCount(3);
        assertThat(counts).hasText(new String[] {"4"});

        counting.set(false);
        assertThat(counts).hasText(new String[] {"3"});
        assertThat(page.getByText("These counts may be outdated")).isHidden();
        button(page, "Delete these…").click();
        assertThat(page.locator("dialog h2")).hasText("Delete 3 dead letters with this error?");
    }

    @Test
    void aFamilyOfErrorsIsRedrivenToAnotherQueueUntilItIsCancelled() {
        RaftQueue<String> letters = queue("letters");
        RaftQueue<String> review = queue("letters-review");
        review.configure(settings -> settings.maxMessages(2));
        for (char key = 'a'; key <= 'u'; key++) {
            deadLetter(letters, "to " + key, "KeyError: '" + key + "'");
        }
        Page page = open("#/queues/letters/dead");
        assertTexts(page, ".errors tbody th", "KeyError: '***'");

        button(page, "Requeue these…").click();
        page.getByLabel("To queue").fill(review.name());
        page.getByLabel("Messages per second").fill("50");
        button(page, "Requeue 21 dead letters").click();
        assertThat(page.locator(".redrive")).containsText("the target queue is full");
        assertThat(page.locator(".redrive")).containsText("to letters-review · 50/s · KeyError");
        page.navigate(url + "#/");
        assertThat(page.locator("tr:has(a[href='#/queues/letters']) .redriving"))
                .hasText("redrive waits");
        page.getByText("redrive waits").click();
        button(page, "Cancel redrive").click();

        assertThat(page.locator(".redrive b")).hasText("Redrive 1: cancelled");
        assertThat(page.locator("summary")).hasCount(19);
        assertThat(review.browse(9)).extracting(Message::payload).containsExactly("to a", "to b");
    }

    @Test
    void redrivesAreShownAfterAPollThatGetsNoResponse() throws IOException {
        deadLetter(queue("stalled"), "a", "it failed");
        RawHttp.once(HTTPS.get(0).address(), "POST /queues/stalled/redrives?all=true", "");
        Page page = open("");
        var polls = new AtomicInteger();
        page.route(request -> request.contains("/redrives?"), route -> {
            if (polls.incrementAndGet() > 1) {
                route.resume();
            }
        });

        page.navigate(url + "#/queues/stalled/dead");
        timeOut(page, polls, READ_TIMEOUT);

        assertThat(page.locator(".redrive b")).hasText("Redrive 1: completed");
    }

    @Test
    void movedDeadLettersAreHandledOnThePageOfTheirQueue() {
        RaftQueue<String> bills = queue("bills");
        RaftQueue<String> parked = queue("bills-parked");
        parked.configure(settings -> settings);
        bills.configure(settings -> settings.deadLetterQueue(parked.name()));
        for (String payload : List.of("a1", "typo", "a2", "last")) {
            deadLetter(bills, payload, payload.startsWith("a") ? "cannot ship\nCaused by: refused" : "malformed");
        }
        Page page = open("#/queues/bills");
        assertThat(page.locator(".tabs")).containsText("Dead 4");
        parked.send("foreign");

        page.navigate(url + "#/queues/bills/search?text=typo");
        assertThat(page.locator("summary .tag")).hasText("dead, in bills-parked");
        page.locator("summary").click();
        button(page, "Edit and requeue…").click();
        page.locator("dialog textarea").first().fill("fixed");
        button(page, "Save and requeue").click();
        assertThat(page.locator("#toast")).containsText("was changed");

        page.navigate(url + "#/queues/bills/dead");
        assertTexts(page, "table.errors tbody th", "cannot ship … Caused by: refused", "malformed");
        assertTexts(page, "summary .line", "a1", "a2", "last");
        button(page, "Requeue these…").first().click();
        button(page, "Requeue 2 dead letters").click();
        assertTexts(page, "summary .line", "last");
        button(page, "Purge…").click();
        page.locator("dialog button.danger").click();
        assertThat(page.locator("#toast")).containsText("Deleted 1 dead letter.");

        assertThat(bills.browse(9)).extracting(Message::payload).containsExactly("fixed", "a1", "a2");
        assertThat(parked.browse(9)).extracting(Message::payload).containsExactly("foreign");
    }

    @Test
    void aRunningJobShowsItsProgressAndIsCancelled() throws InterruptedException {
        RaftQueue<String> exports = queue("exports");
        exports.changeSettings(Map.of("lease", "1h"));
        List<Long> ids = exports.sendAll(List.of("orders", "customers"));
        var orders = exports.lease();
        orders.progress(Map.of("done", 250, "total", 1_000));
        exports.lease().progress("<b>sorting</b>");
        Page page = open("#/queues/exports");
        page.waitForCondition(() -> exports.progress(ids.get(1), String.class) != null);

        link(page, "Leased 2").click();
        Locator progress = page.locator("summary .progress");
        assertThat(progress).hasText(new String[] {"250 of 1,000", "<b>sorting</b>"});
        orders.progress(Map.of("done", 0.37, "total", 1));
        assertThat(progress.first()).hasText("0.37 of 1");
        orders.progress(Map.of("done", 600, "total", 1_000));
        assertThat(progress.locator("progress")).hasJSProperty("position", 0.6);

        page.locator("summary").first().click();
        assertThat(page.locator(".detail")).containsText("\"done\":600");
        orders.progress(Map.of("done", 700, "total", 1_000));
        assertThat(page.locator(".detail")).containsText("\"done\":700");
        button(page, "Cancel job…").click();
        assertThat(button(page, "Keep job")).isFocused();
        button(page, "Cancel job").click();
        assertThat(page.locator("#toast")).containsText("stays leased until its handler stops");
        poll(page);
        assertTexts(page, "summary .tag", "cancelled");
        assertThat(button(page, "Cancel job…")).hasCount(0);
        orders.release();
        poll(page);
        assertThat(progress.locator("progress")).hasCount(0);
        assertThat(exports.find(orders.id())).isNull();
    }

    @Test
    void aBlockedGroupLeadsToItsBlocker() {
        RaftQueue<String> accounts = queue("accounts");
        long id = accounts.send("first", SendOptions.none().group("anna"));
        accounts.send("second", SendOptions.none().group("anna"));
        String receipt = accounts.leaseAsync(Duration.ofSeconds(10)).join().receipt();
        accounts.settleAsync(List.of(receipt), Settlement.nack(Duration.ofHours(1), "frozen"))
                .join();
        Page page = open("");
        assertThat(page.locator(".issues"))
                .containsText("In accounts: group anna waits for message " + id + ": frozen");
        link(page, "Open message " + id).click();
        button(page, "Make ready").click();
        assertThat(page.locator("#toast")).hasText("Message " + id + " is ready.");

        assertThat(accounts.leaseAsync(Duration.ofSeconds(10)).join().payload()).isEqualTo("first");
        poll(page);
        link(page, "Leased 1").click();
        assertThat(page.locator(".consumers tbody tr")).containsText("node01");
        page.locator("summary").click();
        button(page, "End lease…").click();
        button(page, "End lease").click();
        assertThat(page.locator(".body .none")).hasText("No leased messages.");
    }

    @Test
    void aCutListSaysSoAndSearchFindsTheRest() throws IOException {
        queue("long").sendAll(Collections.nCopies(60, "filler"));
        byte[] xml = "<order id='A-17'/>".getBytes(StandardCharsets.UTF_8);
        RawHttp.once(
                HTTPS.get(0).address(),
                "POST /queues/long/messages HTTP/1.1",
                List.of("Content-Type: application/xml"),
                xml);
        Page page = open("#/queues/long");
        assertThat(page.locator(".body")).containsText("Showing the first 50 of 61.");
        link(page, "Search").click();
        page.getByLabel("Search for").fill("a-17");
        button(page, "Search").click();
        assertThat(page.locator("summary .line")).hasText("<order id='A-17'/>");
        assertThat(page.locator(".scan")).containsText("Complete: all 61 read.");
    }

    @Test
    void aScanRetriesReadsButNotChanges() {
        deadLetter(queue("flaky"), "a", "it failed");
        Page page = open("#/queues/flaky");
        var reads = new AtomicInteger();
        page.route(request -> request.contains("/errors?"), route -> {
            switch (reads.incrementAndGet()) {
                case 1 -> {} // a hung node
                case 2 -> route.fulfill(new Route.FulfillOptions().setStatus(502));
                default -> route.resume();
            }
        });
        var deletions = new AtomicInteger();
        page.route(request -> request.contains("dead-letters:delete"), route -> {
            deletions.incrementAndGet();
            route.fulfill(new Route.FulfillOptions().setStatus(502));
        });

        link(page, "Dead 1").click();
        timeOut(page, reads, READ_TIMEOUT);
        assertThat(page.locator(".errors tbody th")).hasText("it failed");

        button(page, "Delete these…").click();
        button(page, "Delete 1 dead letter").click();
        assertThat(page.locator("dialog .scan")).containsText("HTTP status 502");
        assertThat(deletions).hasValue(1);
    }

    @ParameterizedTest
    @CsvSource({"503, 4", "400, 1"})
    void aScanThatKeepsFailingCanBeContinued(int status, int attempts) {
        queue("failing").send("needle");
        Page page = open("#/queues/failing");
        var reads = new AtomicInteger();
        page.route(request -> request.contains("messages:search"), route -> {
            reads.incrementAndGet();
            route.fulfill(new Route.FulfillOptions().setStatus(status));
        });

        page.navigate(url + "#/queues/failing/search?text=needle");

        assertThat(page.locator(".scan")).containsText("HTTP status " + status);
        assertThat(reads).hasValue(attempts);
        page.unrouteAll();
        button(page, "Continue").click();
        assertThat(page.locator("summary .line")).hasText("needle");
    }

    @Test
    void aFollowerShowsItsOwnLag() {
        int follower = cluster.node(1).status().role() == Role.LEADER ? 1 : 0;
        Page page = chromium.open("http://" + HTTPS.get(follower).address() + "/", 1280, ColorScheme.LIGHT);
        assertThat(page.locator(".members tr:has(.tag.wide) td.number").first()).hasText("0");
    }

    @Test
    void settingsAreChanged() {
        queue("mails").send("a");
        Page page = open("#/queues/mails/settings");
        page.locator("[name=maxMessages]").fill("many");
        button(page, "Save").click();
        assertThat(page.locator(".settings [role=alert]")).containsText("maxMessages");
        page.locator("[name=maxMessages]").fill("1");
        button(page, "Save").click();
        assertThat(page.locator("#toast")).hasText("Changed maxMessages.");
        assertThat(page.locator(".issues")).containsText("mails is full: sends are rejected");
        assertThat(cluster.node(1).queueStats("mails").settings().maxMessages()).isEqualTo(1);
    }

    @Test
    void everySettingHasAFieldWithItsHelp() {
        queue(SampleSettings.DEAD_LETTER_QUEUE).changeSettings(Map.of());
        queue("tuned").changeSettings(Map.of());
        Page page = open("#/queues/tuned/settings");
        for (QueueSetting setting : QueueSetting.ALL) {
            String input = "input[name=" + setting.name() + "]";
            assertThat(page.locator(input + " + small")).hasText(setting.help());
            if (setting.kind() == QueueSetting.Kind.FLAG) {
                page.locator(input).setChecked(Boolean.parseBoolean(SampleSettings.of(setting)));
            } else {
                assertThat(page.locator(input)).hasValue(setting.defaultText());
                page.locator(input).fill(SampleSettings.of(setting));
            }
        }
        button(page, "Save").click();
        assertThat(page.locator("#toast")).containsText("Changed maxMessages");
        assertThat(queue("tuned").settings()).isEqualTo(SampleSettings.all());
    }

    /** Simulates a slow link or a very busy node. */
    @Test
    void slowResponsesAreShown() {
        Page page = open("#/?filter=far");
        assertThat(page.locator(".live")).hasText("live");
        var unanswered = new AtomicInteger();
        page.route("**/overview*", route -> unanswered.incrementAndGet());
        poll(page);
        timeOut(page, unanswered, POLL_TIMEOUT);
        assertThat(page.locator(".issues")).containsText("node01 has not responded since");

        Chromium.delay(page, Duration.ofSeconds(3)); // longer than the initial timeout of a poll
        page.unrouteAll();
        queue("far").send("a");
        poll(page);

        assertThat(page.locator("table.queues tbody th")).hasText("far");
        assertThat(page.locator(".live")).hasText("live");
    }

    @Test
    void noNodeIsBlamedBehindALoadBalancer() {
        Page page = open("");
        assertThat(page.locator(".node-name")).containsText("node01");
        String other = page.request()
                .get("http://" + HTTPS.get(1).address() + "/overview")
                .text();
        var hung = new AtomicBoolean();
        var unanswered = new AtomicInteger();
        page.route("**/overview*", route -> {
            if (hung.get()) {
                unanswered.incrementAndGet();
            } else {
                route.fulfill(new Route.FulfillOptions().setBody(other));
            }
        });
        poll(page);
        assertThat(page.locator(".node-name")).containsText("node02");

        hung.set(true);
        poll(page);
        timeOut(page, unanswered, POLL_TIMEOUT);

        assertThat(page.locator(".issues")).containsText("has not responded since");
        assertThat(page.locator(".issues").textContent()).doesNotContain("node0");
        assertThat(page.locator(".issues a")).hasCount(0);
    }

    @Test
    void commitLatencyIsComputedFromSamplesOfOneNode() {
        Page page = open("");
        JsonObject overview = JsonParser.parseString(
                        page.request().get(url + "overview").text())
                .getAsJsonObject();
        var alternate = new AtomicBoolean();
        var polls = new AtomicInteger();
        // Every commit takes 70 ms, but the two nodes have counted from different starts.
        page.route("**/overview*", route -> {
            int poll = polls.incrementAndGet();
            boolean second = alternate.get() && poll % 2 == 0;
            overview.addProperty("node", second ? "second" : "first");
            JsonObject now = overview.getAsJsonObject("now");
            now.addProperty("at", poll * 1_500);
            now.addProperty("commits", poll + (second ? 1_000 : 0));
            now.addProperty("commitSeconds", poll * 0.07 + (second ? 0 : 600));
            route.fulfill(new Route.FulfillOptions().setBody(overview.toString()));
        });
        page.reload();
        Locator latency = page.locator(".chart:has-text('Commit latency') .legend b");
        assertThat(latency).hasText("70 ms");

        alternate.set(true);

        for (String node : List.of("second", "first", "second")) {
            poll(page);
            assertThat(page.locator(".node-name")).containsText(node);
            assertThat(latency.textContent()).isIn("–", "70 ms");
        }
        assertThat(latency).hasText("70 ms");
    }

    /** Navigates from the filter to a message body without a mouse. */
    @Test
    void supportsKeyboardNavigation() {
        queue("by-keyboard").send("typed");
        queue("another").send("filtered out");
        Page page = open("");
        assertThat(page.locator("table.queues")).isVisible();
        page.keyboard().press("/");
        page.keyboard().type("by-key");
        assertThat(page.locator("table.queues tbody th")).hasCount(1);
        for (int i = 0; i < 20 && !isFocused(page, "tbody a"); i++) {
            page.keyboard().press("Tab");
        }
        page.keyboard().press("Enter");
        assertThat(page.locator("summary")).hasCount(1);
        for (int i = 0; i < 30 && !isFocused(page, "summary"); i++) {
            page.keyboard().press("Tab");
        }
        page.keyboard().press("Enter");
        assertThat(page.locator(".detail pre")).hasText("typed");
    }

    private static boolean isFocused(Page page, String selector) {
        return (Boolean) page.evaluate("selector => document.activeElement.matches(selector)", selector);
    }

    /**
     * Only visible rows are rendered, and the last row is reachable. Runs late, because its queues slow down the other
     * tests.
     */
    @Test
    @Order(Integer.MAX_VALUE - 1)
    void largeQueueListIsVirtualized() {
        IntStream.range(0, 980)
                .mapToObj(i -> queue("many-%03d".formatted(i)).sendAsync("a"))
                .toList()
                .forEach(CompletableFuture::join);
        Page page = open("#/?filter=many");
        assertThat(page.locator(".heading .number")).containsText("980 of");
        Locator rows = page.locator("table.queues tbody th");
        assertThat(rows.count()).isLessThan(80);
        page.evaluate("scrollTo(0, document.body.scrollHeight)");
        assertThat(rows.last()).hasText("many-979");
        assertThat(rows.last()).isInViewport();
        assertThat(rows.count()).isLessThan(80);
    }

    @Test
    void hasNoSeriousAccessibilityViolations() {
        deadLetter(queue("seen"), "a", "it failed");
        queue("seen").send("{}");
        for (ColorScheme colors : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
            for (String path : List.of(
                    "",
                    "#/queues/seen/dead",
                    colors == ColorScheme.LIGHT ? "#/queues/seen/settings" : "#/queues/seen")) {
                Page page = chromium.openWithoutCsp(url + path, colors == ColorScheme.LIGHT ? 1280 : 390, colors);
                assertThat(page.locator(".view")).isVisible();
                assertThat(page.locator("table.queues tbody a, summary, .settings")
                                .first())
                        .isVisible();
                assertThat(Chromium.accessibilityViolations(page))
                        .as(path + " " + colors)
                        .isEmpty();
                assertThat(page.evaluate("document.documentElement.scrollWidth <= innerWidth"))
                        .as("the page does not scroll horizontally")
                        .isEqualTo(true);
                page.close();
            }
        }
    }

    /** The refused batches are larger than the room that is left, so a single message might still fit. */
    @Test
    void queueAtItsShareOfTheHeapIsNamedWithTheRemedy() {
        try (RaftNode node = RaftNode.builder()
                        .transport(TestTransport.SELECTED)
                        .standalone()
                        .directory(directory.resolve("small"))
                        .maxHeapBytes(16 << 20)
                        .start();
                HttpAdapter http = Loopback.serve(node)) {
            node.queue("healthy", PayloadCodec.string()).send("a");
            RaftQueue<String> reminders = node.queue("reminders", PayloadCodec.string());
            Page page = chromium.open("http://" + http.address() + "/", 1280, ColorScheme.LIGHT);
            Locator tags = page.locator("table.queues .tag.critical");
            String metrics = "http://" + http.address() + "/metrics";
            String refused = "raftqueue_queue_sends_refused{queue=\"reminders\"} 1";
            sendUntilRefused(reminders);
            poll(page);

            assertThat(tags).hasText(new String[] {"sends refused"});
            await().pollInSameThread()
                    .until(() -> page.request()
                            .get("http://" + http.address() + "/overview")
                            .text()
                            .contains("heap is short"));
            poll(page);
            assertThat(page.locator(".issues li.critical").first())
                    .containsText("The heap is short: queue reminders takes");
            assertThat(page.locator("table.queues td.usage").nth(3)).containsText("MiB");
            assertThat(page.locator(".issues li.critical").last())
                    .containsText(Pattern.compile("refused on reminders: .* share of the heap.* add consumers"));
            assertThat(page.request().get(metrics).text())
                    .contains(refused, "raftqueue_queue_sends_refused{queue=\"healthy\"} 0");
            page.locator(".issues a").first().click();
            assertThat(page.locator(".heading .tag")).hasText("sends refused");

            reminders.purge();
            poll(page);
            assertThat(page.locator(".heading .tag")).isHidden();
            page.close();
        }
    }

    private static void sendUntilRefused(RaftQueue<String> queue) {
        assertThatThrownBy(() -> {
                    for (int batch = 0; batch < 10_000; batch++) {
                        queue.sendAll(
                                Collections.nCopies(1_000, "a"),
                                payload -> SendOptions.none()
                                        .name(UUID.randomUUID().toString()));
                    }
                })
                .isInstanceOf(OverloadedException.class);
    }

    /** Actions that the token does not allow are hidden. */
    @Test
    void promptsForTokenAndHonorsItsRoles() throws IOException {
        queue("guarded").send("a");
        queue("forbidden").send("hidden from the token");
        Path file = Files.createFile(directory.resolve("access.txt"));
        String token = AccessFile.addToken(file, "support", List.of("browse", "guarded"));
        try (HttpAdapter guarded = Loopback.serve(cluster.node(1), file)) {
            Page page = chromium.open("http://" + guarded.address() + "/", 1280, ColorScheme.LIGHT);
            page.getByLabel("Token").fill("rq_wrong");
            button(page, "Sign in").click();
            assertThat(page.locator("[role=alert]")).containsText("this token is not in the access file");
            page.getByLabel("Token").fill("rq_\u2026");
            button(page, "Sign in").click();
            assertThat(page.locator(".issues")).hasCount(0); // such as "the node is not responding"
            page.getByLabel("Token").fill(token);
            button(page, "Sign in").click();
            assertThat(page.locator("table.queues tbody th")).hasText("guarded");
            assertThat(button(page, "New queue")).isHidden();
            page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName("guarded"))
                    .click();
            assertThat(page.locator("summary")).hasCount(1);
            assertThat(button(page, "Purge…")).hasCount(0);
            assertThat(button(page, "Send a message")).isHidden();

            String shop = AccessFile.addToken(file, "shop", List.of("send"));
            Files.writeString(file, Files.readString(file).replace("support", "# support"));
            assertThat(page.locator("[role=alert]")).containsText("this token is not in the access file");
            page.getByLabel("Token").fill(shop);
            button(page, "Sign in").click();
            assertThat(page.locator(".issues")).containsText("this needs role browse");
            assertThat(page.locator(".content")).isHidden();
        }
    }

    /** Runs last, because it stops two of the nodes. */
    @Test
    @Order(Integer.MAX_VALUE)
    void nodeFailureIsReported() {
        Page page = open("");
        assertThat(page.locator(".members")).containsText("node03");
        HTTPS.get(2).close();
        cluster.stop(3);
        poll(page);
        assertThat(page.locator(".issues")).containsText("node03 is unreachable: one more failure stops the queue");
        assertThat(page.locator(".members tr:has-text('node03') .role")).hasText("Unreachable");
        for (int width : new int[] {320, 375, 721, 900, 1280}) {
            page.setViewportSize(width, 800);
            // The badge is that of a cluster with the voters option.
            assertThat(page.locator(".members th, .members td, .members th > div > *")
                            .evaluateAll("""
        all => {
          document.querySelectorAll('.members .vote').forEach(badge => badge.textContent = 'votes');
          return all.filter(e => e.scrollWidth > e.clientWidth).map(e => e.textContent);
        }"""))
                    .as("truncated cells at %d px", width)
                    .isEqualTo(List.of());
            assertThat(page.evaluate("document.querySelector('.members').getBoundingClientRect().right <= innerWidth"))
                    .as("the table fits %d px", width)
                    .isEqualTo(true);
        }

        HTTPS.get(0).close();
        poll(page);
        assertThat(page.locator(".issues")).containsText("node01 has not responded since");
        page.locator(".issues")
                .getByRole(AriaRole.LINK, new Locator.GetByRoleOptions().setName("node02"))
                .click();
        assertThat(page.locator("#top")).containsText("node02");
        assertThat(page.locator(".members")).containsText("node01");
    }
}
