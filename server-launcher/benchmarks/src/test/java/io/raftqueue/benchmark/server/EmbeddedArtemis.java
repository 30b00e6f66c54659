package io.raftqueue.benchmark.server;

import io.raftqueue.Worker;
import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.activemq.artemis.api.core.ActiveMQException;
import org.apache.activemq.artemis.api.core.Message;
import org.apache.activemq.artemis.api.core.QueueConfiguration;
import org.apache.activemq.artemis.api.core.RoutingType;
import org.apache.activemq.artemis.api.core.client.ActiveMQClient;
import org.apache.activemq.artemis.api.core.client.ClientMessage;
import org.apache.activemq.artemis.api.core.client.ClientProducer;
import org.apache.activemq.artemis.api.core.client.ClientSession;
import org.apache.activemq.artemis.api.core.client.ClientSessionFactory;
import org.apache.activemq.artemis.api.core.client.ServerLocator;
import org.apache.activemq.artemis.core.config.Configuration;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.JournalType;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;

/**
 * Artemis in-VM and with JMX. As the chapter "Performance Tuning" of its manual advises, it has no security, a pool of journal
 * files and a tuned buffer timeout, and is used through the core API with long-lived sessions. The advice that gives up
 * durability is not followed.
 */
final class EmbeddedArtemis implements EmbeddedQueue {
    private static final String URL = "vm://0";
    private static final String QUEUE = "benchmark";
    private static final String NATIVE_LIBRARY = "libartemis-native-64.so";

    /** The durable journals, none of which is the best at everything. A buffer waits as long as one fsync takes. */
    enum Journal {
        NIO,
        UNBUFFERED,
        /** Needs libaio and x86-64. */
        AIO
    }

    private final EmbeddedActiveMQ broker = new EmbeddedActiveMQ();
    private final ServerLocator blocking;
    private final ClientSessionFactory strictAcks;
    private final ClientSessionFactory batchedAcks;

    private EmbeddedArtemis(Path directory, Journal journal, int fsyncNanos) throws Exception {
        JournalType type = journal == Journal.AIO ? JournalType.ASYNCIO : JournalType.NIO;
        int bufferNanos = journal == Journal.UNBUFFERED ? 0 : fsyncNanos;
        Configuration configuration = new ConfigurationImpl()
                .setSecurityEnabled(false)
                .setPersistenceEnabled(true)
                .setJournalType(type)
                .setJournalDatasync(true)
                .setJournalSyncNonTransactional(true)
                .setJournalBufferTimeout_NIO(bufferNanos)
                .setJournalBufferTimeout_AIO(bufferNanos)
                .setJournalPoolFiles(10)
                .setMaxDiskUsage(-1)
                .addAcceptorConfiguration("in-vm", URL)
                .addQueueConfiguration(QueueConfiguration.of(QUEUE)
                        .setRoutingType(RoutingType.ANYCAST)
                        .setDurable(true));
        configuration.setBrokerInstance(directory.toFile());
        broker.setConfiguration(configuration).start();
        if (configuration.getJournalType() != type) {
            DrivenJvm.halt(new IllegalStateException(
                    "Artemis cannot use AIO here. Install libaio, or pass -Dbenchmark.journals=NIO,UNBUFFERED"));
        }
        blocking = ActiveMQClient.createServerLocator(URL)
                .setBlockOnDurableSend(true)
                .setBlockOnAcknowledge(true)
                .setAckBatchSize(0);
        strictAcks = blocking.createSessionFactory();
        batchedAcks = ActiveMQClient.createServerLocator(URL)
                .setBlockOnAcknowledge(false)
                .createSessionFactory();
    }

    /** The arguments are the data directory, the journal, and the duration of an fsync in nanoseconds. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> new EmbeddedLoad(new EmbeddedArtemis(
                Path.of(arguments[0]), Journal.valueOf(arguments[1]), Integer.parseInt(arguments[2]))));
    }

    /** Artemis ships the library for its AIO journal in a jar, but loads it only from {@code java.library.path}. */
    static void extractNativeLibrary(Path directory) throws IOException {
        try (InputStream library = ClassLoader.getSystemResourceAsStream("lib/linux-x86_64/" + NATIVE_LIBRARY)) {
            Files.copy(library, directory.resolve(NATIVE_LIBRARY));
        }
    }

    @Override
    public Sender blockingSender() throws Exception {
        ClientSession session = blocking.createSessionFactory().createSession(true, true);
        ClientProducer producer = session.createProducer(QUEUE);
        return (body, onDisk) -> {
            producer.send(session.createMessage(true).writeBodyBufferBytes(body));
            onDisk.run();
        };
    }

    @Override
    public Sender asyncSender() throws Exception {
        ClientSession session = ActiveMQClient.createServerLocator(URL)
                .setBlockOnDurableSend(false)
                .setConfirmationWindowSize(1 << 20)
                .setProducerWindowSize(-1)
                .createSessionFactory()
                .createSession(true, true);
        ClientProducer producer = session.createProducer(QUEUE);
        return (body, onDisk) ->
                producer.send(session.createMessage(true).writeBodyBufferBytes(body), sent -> onDisk.run());
    }

    @Override
    public AutoCloseable consume(Worker worker, Consumer<byte[]> handler) throws ActiveMQException {
        List<ClientSession> sessions = new ArrayList<>();
        for (int i = 0; i < worker.handlers; i++) {
            ClientSession session = (worker == Worker.STRICT ? strictAcks : batchedAcks).createSession(true, true);
            session.createConsumer(QUEUE).setMessageHandler(message -> handle(message, handler));
            sessions.add(session);
        }
        for (ClientSession session : sessions) {
            session.start();
        }
        return () -> {
            for (ClientSession session : sessions) {
                session.close();
            }
        };
    }

    /** The broker remembers the last 20,000 keys by default. */
    @Override
    public KeyedSender keyedSender() throws Exception {
        ClientSession session = blocking.createSessionFactory().createSession(true, true);
        ClientProducer producer = session.createProducer(QUEUE);
        return (key, body) -> producer.send(session.createMessage(true)
                .writeBodyBufferBytes(body)
                .putStringProperty(Message.HDR_DUPLICATE_DETECTION_ID, key));
    }

    @Override
    public void startHandlers(int count, Consumer<byte[]> handler) throws Exception {
        ServerLocator locator = ActiveMQClient.createServerLocator(URL)
                // No flow control, as the manual advises for fast consumers.
                .setConsumerWindowSize(-1)
                // Acks are sent at once but not awaited, like those of a RaftQueue worker that prefetches.
                // The manual's batches of acks would leave finished jobs unacknowledged until more arrive.
                .setBlockOnAcknowledge(false)
                .setAckBatchSize(0)
                // The global pool is sized by the cores, and may have fewer threads than there are handlers.
                .setUseGlobalPools(false)
                .setThreadPoolMaxSize(4 * count);
        for (int i = 0; i < count; i++) {
            ClientSession session = locator.createSessionFactory().createSession(true, true);
            session.createConsumer(QUEUE).setMessageHandler(message -> handle(message, handler));
            session.start();
        }
    }

    private static void handle(ClientMessage message, Consumer<byte[]> handler) {
        byte[] body = new byte[message.getBodySize()];
        message.getBodyBuffer().readBytes(body);
        handler.accept(body);
        try {
            message.acknowledge();
        } catch (ActiveMQException e) {
            DrivenJvm.halt(e);
        }
    }

    @Override
    public boolean isEmpty() {
        return broker.getActiveMQServer().locateQueue(QUEUE).getMessageCount() == 0;
    }
}
