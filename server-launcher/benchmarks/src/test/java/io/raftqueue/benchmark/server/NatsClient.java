package io.raftqueue.benchmark.server;

import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.RetentionPolicy;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A client of a JetStream work queue with three replicas on disk. */
final class NatsClient implements BrokerClient {
    private static final String STREAM = "benchmark";

    private final Connection connection;
    private final JetStream stream;
    private final JetStreamManagement management;

    NatsClient(int port) throws IOException, InterruptedException {
        connection = Nats.connect(new Options.Builder()
                .server("nats://127.0.0.1:" + port)
                .noReconnect()
                .build());
        stream = connection.jetStream();
        management = connection.jetStreamManagement();
    }

    /** Creates the stream unless it exists, and returns the name of its leader. */
    String declareStream() throws IOException, JetStreamApiException {
        var configuration = StreamConfiguration.builder()
                .name(STREAM)
                .subjects(QUEUE)
                .retentionPolicy(RetentionPolicy.WorkQueue)
                .storageType(StorageType.File)
                .replicas(3)
                .build();
        management.addStream(configuration);
        return management.getStreamInfo(STREAM).getClusterInfo().getLeader();
    }

    String version() {
        return connection.getServerInfo().getVersion();
    }

    @Override
    public CompletableFuture<?> send(String queue, byte[] payload) {
        return stream.publishAsync(queue, payload);
    }

    @Override
    public AutoCloseable consume(String queue, Handlers handlers, Consumer<byte[]> handler) {
        throw new UnsupportedOperationException("only sends are compared");
    }

    /** Purges the only queue. */
    @Override
    public void purge(String queue) throws IOException {
        try {
            management.purgeStream(STREAM);
        } catch (JetStreamApiException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
