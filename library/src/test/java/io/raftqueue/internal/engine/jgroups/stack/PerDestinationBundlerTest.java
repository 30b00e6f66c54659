package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.simulation.FreePorts;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.management.MBeanAttributeInfo;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.jmx.ResourceDMBean;
import org.jgroups.protocols.Bundler;
import org.jgroups.protocols.TCP;
import org.jgroups.util.AsciiString;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.Test;

final class PerDestinationBundlerTest {
    private final PausingAddress member = new PausingAddress();
    private final RecordingTransport transport = new RecordingTransport();

    private static JChannel openTemplate() {
        var address = new HostPort("127.0.0.1", FreePorts.one());
        return new StackXml("io/raftqueue/jgroups/tcp.xml").open("node", new PeerEndpoint(address, address, 1, null));
    }

    @Test
    void keepsTheNamesOfTheStockAttributes() {
        try (JChannel channel = openTemplate()) {
            var bean = new ResourceDMBean(channel.getProtocolStack().getTransport());
            assertThat(bean.getMBeanInfo().getAttributes())
                    .extracting(MBeanAttributeInfo::getName)
                    .contains("per_destination_bundler.total_msgs_sent");
        }
    }

    @Test
    void sendsConcurrentFirstMessagesToAMember() throws Exception {
        try (JChannel channel = openTemplate()) {
            Bundler bundler = channel.getProtocolStack().getTransport().getBundler();
            bundler.init(transport);
            bundler.start();
            try {
                FutureTask<Message> paused = sending(bundler, "paused");
                new Thread(paused).start();
                await().until(member.resume::hasQueuedThreads);
                FutureTask<Message> overtaking = sending(bundler, "overtaking");
                var thread = new Thread(overtaking);
                thread.start();
                await().until(() -> thread.getState() == Thread.State.BLOCKED || transport.senderIsIdle());

                member.resume.release();
                paused.get();
                overtaking.get();

                await().untilAsserted(
                                () -> assertThat(transport.sent.toString()).contains("paused", "overtaking"));
            } finally {
                bundler.stop();
            }
        }
    }

    private FutureTask<Message> sending(Bundler bundler, String text) {
        return new FutureTask<>(() -> {
            Message message = new BytesMessage(member, text.getBytes(ISO_8859_1));
            bundler.send(message);
            return message;
        });
    }

    /** Pauses the first sender after it has found no queue for this address, and before it creates one. */
    public static final class PausingAddress extends UUID {
        static {
            ClassConfigurator.add(Short.MAX_VALUE, PausingAddress.class); // JGroups writes only registered addresses
        }

        final Semaphore resume = new Semaphore(0);
        private final AtomicInteger lookups = new AtomicInteger();

        @Override
        public Supplier<? extends UUID> create() {
            return PausingAddress::new;
        }

        @Override
        public int hashCode() {
            if (lookups.incrementAndGet() == 2) {
                resume.acquireUninterruptibly();
            }
            return super.hashCode();
        }
    }

    private static final class RecordingTransport extends TCP {
        final List<String> sent = new CopyOnWriteArrayList<>();
        private volatile Thread sender;

        RecordingTransport() {
            local_addr = UUID.randomUUID();
            cluster_name = new AsciiString("test");
            setThreadFactory(new DefaultThreadFactory("test", true, true));
        }

        @Override
        public void doSend(byte[] bytes, int offset, int length, Address to) {
            sent.add(new String(bytes, offset, length, ISO_8859_1));
            sender = Thread.currentThread();
        }

        boolean senderIsIdle() {
            return sender != null && sender.getState() == Thread.State.WAITING;
        }
    }
}
