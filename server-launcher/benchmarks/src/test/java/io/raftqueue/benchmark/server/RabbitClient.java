package io.raftqueue.benchmark.server;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import com.rabbitmq.client.Envelope;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** One connection to RabbitMQ, with a channel for each quorum queue. The first client's node leads the queues. */
final class RabbitClient implements BrokerClient {
    private final Connection connection;
    private final Map<String, Publisher> publishers = new HashMap<>();

    RabbitClient(int port) throws IOException, TimeoutException {
        var factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(port);
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        declare(QUEUE);
    }

    private static final class Publisher {
        private final Channel channel;
        private final ConcurrentNavigableMap<Long, CompletableFuture<Void>> unconfirmed = new ConcurrentSkipListMap<>();

        Publisher(Channel channel, String queue) throws IOException {
            this.channel = channel;
            channel.queueDeclare(
                    queue,
                    true,
                    false,
                    false,
                    Map.of("x-queue-type", "quorum", "x-queue-leader-locator", "client-local"));
            channel.confirmSelect();
            channel.addConfirmListener(
                    (number, multiple) -> onConfirm(number, multiple, send -> send.complete(null)),
                    (number, multiple) -> onConfirm(
                            number, multiple, send -> send.completeExceptionally(new IOException("refused"))));
        }

        private void onConfirm(long number, boolean multiple, Consumer<CompletableFuture<Void>> completion) {
            var confirmed = unconfirmed.subMap(multiple ? 0 : number, true, number, true);
            for (var send = confirmed.pollFirstEntry(); send != null; send = confirmed.pollFirstEntry()) {
                completion.accept(send.getValue());
            }
        }
    }

    @Override
    public void declare(String queue) throws IOException {
        if (!publishers.containsKey(queue)) {
            publishers.put(queue, new Publisher(connection.createChannel(), queue));
        }
    }

    String version() {
        return String.valueOf(connection.getServerProperties().get("version"));
    }

    @Override
    public CompletableFuture<?> send(String queue, byte[] payload) {
        Publisher publisher = publishers.get(queue);
        var confirmed = new CompletableFuture<Void>();
        publisher.unconfirmed.put(publisher.channel.getNextPublishSeqNo(), confirmed);
        try {
            publisher.channel.basicPublish("", queue, MessageProperties.MINIMAL_PERSISTENT_BASIC, payload);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return confirmed;
    }

    @Override
    public AutoCloseable consume(String queue, Handlers handlers, Consumer<byte[]> handler) throws IOException {
        Channel channel = connection.createChannel();
        channel.basicQos(handlers.prefetch());
        ExecutorService pool = Executors.newFixedThreadPool(handlers.count());
        Executor executor = handlers.blocks() ? pool : Runnable::run;
        var closing = new AtomicBoolean();
        var cancelled = new CompletableFuture<Void>();
        String tag = channel.basicConsume(queue, false, new DefaultConsumer(channel) {
            @Override
            public void handleDelivery(
                    String consumer, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
                executor.execute(() -> {
                    if (!closing.get()) {
                        handler.accept(body);
                        ack(channel, envelope.getDeliveryTag());
                    }
                });
            }

            @Override
            public void handleCancelOk(String consumer) {
                cancelled.complete(null);
            }
        });
        return () -> {
            closing.set(true);
            channel.basicCancel(tag);
            cancelled.get(1, TimeUnit.MINUTES);
            pool.shutdown();
            pool.awaitTermination(1, TimeUnit.MINUTES);
            channel.close();
        };
    }

    private static void ack(Channel channel, long delivery) {
        try {
            channel.basicAck(delivery, false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void purge(String queue) throws IOException {
        publishers.get(queue).channel.queuePurge(queue);
    }

    @Override
    public void close() {
        connection.abort();
    }
}
