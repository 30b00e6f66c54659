package io.raftqueue.http;

import com.google.gson.JsonObject;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.CDPSession;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/** The locally installed Chromium in headless mode, restricted to localhost. */
final class Chromium implements AutoCloseable {
    /** Generous, because the machine runs other tests too. */
    private static final int TIMEOUT_MILLIS = 30_000;

    /** The URL of every request of every page. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    /** Script errors and Content Security Policy violations. */
    final List<String> errors = new CopyOnWriteArrayList<>();

    private final Playwright playwright;
    private final Browser browser;

    Chromium() {
        Path program = Path.of(Prerequisites.executable("chromium"));
        playwright = Playwright.create(
                new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
        browser = playwright
                .chromium()
                .launch(new BrowserType.LaunchOptions()
                        .setExecutablePath(program)
                        .setArgs(List.of(
                                "--disable-background-networking",
                                "--disable-component-update",
                                "--disable-sync",
                                "--no-first-run",
                                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost")));
    }

    Page open(String url, int width, ColorScheme colors) {
        return open(url, options(width, colors));
    }

    /**
     * Opens a page with its Content Security Policy bypassed, so that {@link #accessibilityViolations} can inject its
     * script.
     */
    Page openWithoutCsp(String url, int width, ColorScheme colors) {
        return open(url, options(width, colors).setBypassCSP(true));
    }

    private static Browser.NewContextOptions options(int width, ColorScheme colors) {
        return new Browser.NewContextOptions().setViewportSize(width, 800).setColorScheme(colors);
    }

    private Page open(String url, Browser.NewContextOptions options) {
        BrowserContext context = browser.newContext(options);
        context.setDefaultTimeout(TIMEOUT_MILLIS);
        context.onRequest(request -> requests.add(request.url()));
        context.clock().install();
        Page page = context.newPage();
        page.onPageError(errors::add);
        page.onConsoleMessage(message -> {
            if (message.type().equals("error") && !message.text().startsWith("Failed to load resource")) {
                errors.add(message.text());
            }
        });
        page.navigate(url);
        return page;
    }

    /** Closes all pages, which would otherwise keep polling and rendering. */
    void closePages() {
        List.copyOf(browser.contexts()).forEach(BrowserContext::close);
    }

    /** Moves the page's clock forward, and fires the timers and request timeouts that are then due. The clock keeps running. */
    static void advance(Page page, Duration time) {
        page.clock().fastForward(time.toMillis());
    }

    /** Adds this latency to all further requests of the page. */
    static void delay(Page page, Duration latency) {
        var conditions = new JsonObject();
        conditions.addProperty("offline", false);
        conditions.addProperty("latency", latency.toMillis());
        conditions.addProperty("downloadThroughput", -1);
        conditions.addProperty("uploadThroughput", -1);
        CDPSession tools = page.context().newCDPSession(page);
        tools.send("Network.enable");
        tools.send("Network.emulateNetworkConditions", conditions);
    }

    /** Returns the serious and critical accessibility violations that axe-core finds. */
    static List<?> accessibilityViolations(Page page) {
        try (InputStream script = Chromium.class.getResourceAsStream("/axe.min.js")) {
            page.evaluate(new String(Objects.requireNonNull(script).readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return (List<?>) page.evaluate("""
                async () => (await axe.run()).violations
                  .filter(found => found.impact === 'serious' || found.impact === 'critical')
                  .map(found => found.id + ': ' + found.nodes.map(node => node.html).join(' '))""");
    }

    @Override
    public void close() {
        browser.close();
        playwright.close();
    }
}
