package io.raftqueue.server.client;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A training run for class data sharing: runs the short commands once against an in-process server. The {@code queue}
 * script archives the loaded classes, which cuts startup to a fraction.
 */
@Command(name = "rehearse", hidden = true)
public final class TrainingRunCommand implements Callable<Integer> {
    private static final String MESSAGE =
            "{\"id\":\"1\",\"sentAt\":\"2026-01-01T00:00:00Z\",\"contentType\":\"application/json\",\"payload\":{\"a\":[1,\"b\"]},"
                    + "\"receipt\":\"r\",\"deliveryCount\":1}";
    private static final String MESSAGES = "{\"ids\":[\"1\"],\"messages\":[" + MESSAGE + "]}";
    private static final String QUEUES = "{\"queues\":[{\"name\":\"q\",\"oldestAge\":\"1ms\",\"settings\":{}}]}";

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public @Nullable Integer call() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            boolean list = exchange.getRequestURI().getPath().equals("/queues");
            byte[] response = (list ? QUEUES : MESSAGES).getBytes(StandardCharsets.US_ASCII);
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
            exchange.close();
        });
        server.start();
        try {
            CommandLine queue = Objects.requireNonNull(spec).root().commandLine();
            queue.setOut(new PrintWriter(Writer.nullWriter()));
            String address = "--server=127.0.0.1:" + server.getAddress().getPort();
            for (String line :
                    List.of("send q {\"a\":1}", "receive q", "peek q --json=false", "list", "list --json=false")) {
                queue.execute((line + " " + address).split(" ", -1));
            }
        } finally {
            server.stop(0);
        }
        return 0;
    }
}
