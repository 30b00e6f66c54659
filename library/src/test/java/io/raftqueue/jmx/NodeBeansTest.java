package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeListener;
import io.raftqueue.QueueSettings;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanFeatureInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanParameterInfo;
import javax.management.MBeanServer;
import javax.management.Notification;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import javax.management.openmbean.CompositeData;
import javax.management.openmbean.TabularData;
import javax.management.remote.JMXConnectorServer;
import javax.management.remote.JMXConnectorServerFactory;
import javax.management.remote.JMXServiceURL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The beans of a node and its queues, as a JMX console sees them. */
class NodeBeansTest {
    private static final String NODE = "io.raftqueue:type=Node,node=node01";
    private static final String ORDERS = "io.raftqueue:type=Queue,node=node01,name=orders";

    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    private final SingleNodeFixture lone = new SingleNodeFixture();
    private final NodeBeans beans = NodeBeans.register(lone.node);

    @AfterEach
    void close() throws JMException {
        beans.close();
        lone.close();
        assertThat(names()).isEmpty();
    }

    /** Swing renders a string that starts with this tag as a web page, and fetches its images. */
    @Test
    void usersTextStaysTextInAConsole() throws Exception {
        String html = "<HTML><b>Ada</b>";
        var orders = lone.queue();
        orders.send(html, SendOptions.none().key(html).group(html));
        orders.leaseAsync(Duration.ofSeconds(30)).join().reject(html);
        await().until(() -> names().contains(ORDERS));

        CompositeData row = ((CompositeData[]) invoke(ORDERS, "browseDead", 1))[0];

        assertThat(row.getAll(new String[] {"payload", "key", "group", "error"}))
                .containsOnly(" " + html);
    }

    @Test
    void limitsAreAttributes() throws Exception {
        lone.queue().changeSettings(Map.of("rateLimit", "30/m", "maxLeased", "4", "maxMessageBytes", "2048"));
        await().until(() -> names().contains(ORDERS));

        assertThat(attribute(ORDERS, "RateLimitPerSecond")).isEqualTo(0.5);
        assertThat(attribute(ORDERS, "MaxLeased")).isEqualTo(4L);
        assertThat(attribute(ORDERS, "MaxMessageBytes")).isEqualTo(2_048L);
    }

    private Set<String> names() throws JMException {
        return server.queryNames(new ObjectName("io.raftqueue:*"), null).stream()
                .map(ObjectName::toString)
                .collect(Collectors.toSet());
    }

    private void sendAndAwaitBean(String... payloads) {
        lone.queue().sendAll(List.of(payloads));
        await().until(() -> names().contains(ORDERS));
    }

    /** Returns the node's notifications from now on, without those about problems. */
    private BlockingQueue<Notification> listenToNode() throws Exception {
        var notifications = new LinkedBlockingQueue<Notification>();
        server.addNotificationListener(
                new ObjectName(NODE),
                (event, handback) -> notifications.add(event),
                event -> !event.getType().startsWith("io.raftqueue.problem."),
                null);
        return notifications;
    }

    private Object attribute(String bean, String name) throws Exception {
        return server.getAttribute(new ObjectName(bean), name);
    }

    private Object invoke(String bean, String operation, Object... arguments) throws Exception {
        String[] types = Stream.of(arguments)
                .map(argument -> argument instanceof Integer
                        ? "int"
                        : argument instanceof Long
                                ? "long"
                                : argument.getClass().getName())
                .toArray(String[]::new);
        return server.invoke(new ObjectName(bean), operation, arguments, types);
    }

    @Test
    void queueBeansFollowQueueLifecycle() throws JMException {
        assertThat(names()).containsExactly(NODE);
        lone.queue().send("a");
        await().until(() -> names().equals(Set.of(NODE, ORDERS)));
        lone.node.deleteQueue("orders").join();
        await().until(() -> names().equals(Set.of(NODE)));
    }

    @Test
    void attributesAndOperationsAreSorted() throws Exception {
        MBeanInfo node = server.getMBeanInfo(new ObjectName(NODE));
        assertThat(node.getAttributes())
                .extracting(MBeanAttributeInfo::getName)
                .hasSizeGreaterThan(9)
                .isSorted();
        assertThat(node.getOperations())
                .extracting(MBeanOperationInfo::getName)
                .containsExactly("join", "lead", "send", "snapshot", "deleteQueue", "remove");
    }

    @Test
    void statsAreNumeric() throws Exception {
        sendAndAwaitBean("a", "b");
        assertThat(attribute(ORDERS, "Depth")).isEqualTo(2L);
        assertThat(attribute(ORDERS, "Bytes")).isEqualTo(2L);
        assertThat(attribute(ORDERS, "Sent")).isEqualTo(2L);
        assertThat(attribute(ORDERS, "SentPerSecond")).isInstanceOf(Double.class);
        assertThat(attribute(NODE, "LogBytes")).isEqualTo(17L);
        assertThat(attribute(NODE, "VotersReachable")).isEqualTo(1L);
        assertThat(attribute(NODE, "CommitP99Millis")).isEqualTo(1.5);
        assertThat(attribute(NODE, "FsyncP99Millis")).as("not known").isEqualTo(Double.NaN);
        assertThat(attribute(NODE, "Summary")).isEqualTo("node01 Leader*");
    }

    /** The first read must return a rate, not 0 for lack of an earlier sample. */
    @Test
    void ratesAreAvailableOnFirstRead() throws Exception {
        lone.queue().send("a");
        await().until(() -> {
            synchronized (beans) { // held from a bean's registration until its first sample
                return names().contains(ORDERS);
            }
        });
        lone.queue().sendAll(List.of("b", "c", "d"));
        lone.queue().poll();
        assertThat((Double) attribute(ORDERS, "SentPerSecond")).isPositive();
        assertThat((Double) attribute(ORDERS, "TakenPerSecond")).isPositive();
    }

    @Test
    void poisonMessageIsInspectedAndRequeued() throws Exception {
        sendAndAwaitBean("a", "b");
        invoke(ORDERS, "changeSetting", "maxDeliveries", "1");
        invoke(ORDERS, "changeSetting", "lease", "2m");
        lone.queue().lease().nack("no such customer");
        lone.queue().lease();
        assertThat(attribute(ORDERS, "Dead")).isEqualTo(1L);
        assertThat(attribute(ORDERS, "Leased")).isEqualTo(1L);
        CompositeData dead = ((CompositeData[]) invoke(ORDERS, "browseDead", 10))[0];
        assertThat(dead.get("reason")).isEqualTo("failed");
        assertThat(dead.get("error")).isEqualTo("no such customer");
        CompositeData held = ((CompositeData[]) invoke(ORDERS, "browse", 10))[0];
        assertThat(held.get("state")).isEqualTo("leased");
        assertThat(held.get("member")).isEqualTo("node01");
        assertThat(invoke(ORDERS, "requeue", 1L)).isEqualTo("message 1 is ready again, in its old place");
        assertThatThrownBy(() -> invoke(ORDERS, "requeue", 1L)).isInstanceOf(RuntimeMBeanException.class);
        assertThatThrownBy(() -> invoke(ORDERS, "delete", 2L)).isInstanceOf(RuntimeMBeanException.class);
        assertThat(invoke(ORDERS, "delete", 1L)).isEqualTo("message 1 is deleted, on all members");
        assertThat(attribute(ORDERS, "Ready")).isEqualTo(0L);
        assertThatThrownBy(() -> invoke(ORDERS, "changeSetting", "lease", "2y"))
                .isInstanceOf(RuntimeMBeanException.class)
                .hasRootCauseMessage(
                        "lease cannot be \"2y\": it must be a number and a unit (ms, s, m, h, d), such as 30s");
        invoke(ORDERS, "changeSetting", "delay", "1h");
        assertThatThrownBy(() -> invoke(ORDERS, "changeSetting", "timeToLive", "1h"))
                .hasRootCauseInstanceOf(IllegalArgumentException.class)
                .rootCause()
                .hasMessageStartingWith("nothing was changed: ");
    }

    @Test
    void ackRateCountsWorkers() throws Exception {
        sendAndAwaitBean("a", "b");
        assertThat(attribute(ORDERS, "AcknowledgedPerSecond")).isEqualTo(0.0);
        lone.queue().lease().ack();
        assertThat((double) attribute(ORDERS, "AcknowledgedPerSecond")).isPositive();
        assertThat(attribute(ORDERS, "TakenPerSecond")).isEqualTo(0.0);
    }

    @Test
    void browseShowsKeysAndGroups() throws Exception {
        lone.queue()
                .send(
                        "a",
                        SendOptions.none().key("order-17").group("customer-42").header("source", "shop"));
        lone.queue().send("b");
        await().until(() -> names().contains(ORDERS));
        CompositeData[] rows = (CompositeData[]) invoke(ORDERS, "browse", 2);
        assertThat(rows[0].getAll(new String[] {"key", "group", "headers"}))
                .containsExactly("order-17", "customer-42", "{source=shop}");
        assertThat(rows[1].getAll(new String[] {"key", "group", "headers"})).containsExactly("", "", "{}");
    }

    /** The node raises one event when the change is appended, and another when it is committed. */
    @Test
    void aChangeOfMembersIsNotifiedOnce() throws Exception {
        BlockingQueue<Notification> notifications = listenToNode();
        NodeListener events = lone.replica.listener();
        events.membersChanged(lone.node.status().members());
        events.membersChanged(lone.node.status().members());
        events.diskTrouble("the next event");
        assertThat(notifications.take().getType()).isEqualTo("io.raftqueue.members");
        assertThat(notifications.take().getMessage()).isEqualTo("the next event");
    }

    @Test
    void operationsTakeEffect() throws Exception {
        sendAndAwaitBean("a", "b");
        assertThat((Object[]) invoke(ORDERS, "browse", 1)).hasSize(1);
        assertThat(invoke(ORDERS, "changeSetting", "maxMessages", "3"))
                .isEqualTo("maxMessages of queue orders is 3 now, on all members");
        assertThat(attribute(ORDERS, "MaxMessages")).isEqualTo(3L);
        assertThat(invoke(ORDERS, "purge")).isEqualTo(2L);
        assertThat(attribute(ORDERS, "Depth")).isEqualTo(0L);
        assertThatThrownBy(() -> invoke(ORDERS, "changeSetting", "colour", "3"))
                .isInstanceOf(RuntimeMBeanException.class)
                .rootCause()
                .hasMessageStartingWith(
                        "there is no setting \"colour\": it must be one of maxMessages, maxBytes, maxDeliveries, lease,"
                                + " retryDelay, maxRetryDelay, delay, timeToLive, keepExpired, deduplicationWindow,"
                                + " paused, rateLimit, maxLeased, deadLetterQueue, maxMessageBytes");
    }

    @Test
    void deadLettersAndQueueCanBeDeleted() throws Exception {
        sendAndAwaitBean("a", "b");
        lone.queue().lease().reject("no such customer");
        assertThat(invoke(ORDERS, "purgeDead")).isEqualTo(1L);
        assertThat(attribute(ORDERS, "Depth")).isEqualTo(1L);
        assertThat(invoke(NODE, "deleteQueue", "orders")).isEqualTo("queue orders is deleted, on all members");
        assertThatThrownBy(() -> invoke(NODE, "deleteQueue", "orders")).isInstanceOf(RuntimeMBeanException.class);
    }

    @Test
    void settingsAreShownInInputFormat() throws Exception {
        sendAndAwaitBean("a");
        invoke(ORDERS, "changeSetting", "lease", "120s");
        TabularData settings = (TabularData) attribute(ORDERS, "Settings");
        assertThat(settings.get(new Object[] {"lease"}).get("value")).isEqualTo("2m");
        assertThat(settings.get(new Object[] {"paused"}).get("value")).isEqualTo("false");
    }

    @Test
    void concurrentSettingChangesBothApply() throws Exception {
        sendAndAwaitBean("a");
        lone.replica.hold();
        var threads = Executors.newFixedThreadPool(2);
        var messages = threads.submit(() -> invoke(ORDERS, "changeSetting", "maxMessages", "300"));
        var bytes = threads.submit(() -> invoke(ORDERS, "changeSetting", "maxBytes", "300"));
        await().until(() -> lone.replica.heldCommands() == 2);
        lone.replica.release();
        messages.get();
        bytes.get();
        threads.shutdown();
        assertThat(attribute(ORDERS, "MaxMessages")).isEqualTo(300L);
        assertThat(attribute(ORDERS, "MaxBytes")).isEqualTo(300L);
    }

    @Test
    void attributesDoNotBlockWithoutMajority() throws Exception {
        sendAndAwaitBean("a");
        lone.replica.leaderless(true);
        lone.replica.hold();
        long start = System.nanoTime();
        for (String bean : List.of(NODE, ORDERS)) {
            for (var attribute : server.getMBeanInfo(new ObjectName(bean)).getAttributes()) {
                attribute(bean, attribute.getName());
            }
        }
        assertThat(System.nanoTime() - start).as("nanoseconds").isLessThan(9_000_000_000L);
        assertThat(attribute(NODE, "Ready")).isEqualTo(false);
        assertThat(attribute(NODE, "NotReadyReason")).isEqualTo("there is no leader");
    }

    @Test
    void everythingIsDescribedAndConsolesCanInvokeEverything() throws Exception {
        sendAndAwaitBean("a");
        for (String bean : List.of(NODE, ORDERS)) {
            MBeanInfo info = server.getMBeanInfo(new ObjectName(bean));
            assertThat(info.getDescription()).contains(" ").doesNotContain("Information on");
            Stream.of(info.getAttributes(), info.getOperations(), info.getNotifications())
                    .flatMap(Stream::of)
                    .forEach(NodeBeansTest::assertDescribed);
            for (var operation : info.getOperations()) {
                for (var parameter : operation.getSignature()) {
                    assertDescribed(parameter);
                    assertThat(parameter.getName()).doesNotMatch("p\\d+|arg\\d+");
                    assertThat(parameter.getType()).isIn("java.lang.String", "boolean", "int", "long");
                }
            }
        }
    }

    /** A console passes null or an empty string for a field that was left empty. */
    @Test
    void everyOperationNamesMissingArgument() throws Exception {
        sendAndAwaitBean("a");
        for (String bean : List.of(NODE, ORDERS)) {
            for (var operation : server.getMBeanInfo(new ObjectName(bean)).getOperations()) {
                for (int i = 0; i < operation.getSignature().length; i++) {
                    assertMissing(bean, operation, i, null);
                    if (operation.getSignature()[i].getType().equals("java.lang.String")) {
                        assertMissing(bean, operation, i, " ");
                    }
                }
            }
        }
        assertThat(lone.node.queues().get(0).depth()).isEqualTo(1);
    }

    private void assertMissing(String bean, MBeanOperationInfo operation, int missing, Object argument) {
        MBeanParameterInfo[] parameters = operation.getSignature();
        String[] types = Stream.of(parameters).map(MBeanParameterInfo::getType).toArray(String[]::new);
        Object[] arguments = Stream.of(types)
                .map(type -> type.equals("int") ? (Object) 1 : type.equals("long") ? (Object) 1L : "orders")
                .toArray();
        arguments[missing] = argument;
        String description = parameters[missing].getDescription();
        assertThatThrownBy(() -> server.invoke(new ObjectName(bean), operation.getName(), arguments, types))
                .as("%s without %s", operation.getName(), parameters[missing].getName())
                .hasRootCauseInstanceOf(IllegalArgumentException.class)
                .hasRootCauseMessage(parameters[missing].getName() + " is missing: it is "
                        + description.substring(0, 1).toLowerCase(Locale.ROOT) + description.substring(1));
    }

    private static void assertDescribed(MBeanFeatureInfo feature) {
        assertThat(feature.getDescription())
                .as("description of %s", feature.getName())
                .isNotEqualTo(feature.getName())
                .contains(" ");
    }

    @Test
    void eventsAreNotifications() throws Exception {
        BlockingQueue<Notification> notifications = listenToNode();
        lone.node.configureQueue("orders", new io.raftqueue.QueueSettings(1, 0)).join();
        sendAndAwaitBean("a");
        var queueNotifications = new LinkedBlockingQueue<Notification>();
        server.addNotificationListener(
                new ObjectName(ORDERS), (notification, handback) -> queueNotifications.add(notification), null, null);
        assertThatThrownBy(() -> lone.queue().send("b")).hasMessageContaining("queue orders is full");
        Notification full = notifications.take();
        assertThat(full.getType()).isEqualTo("io.raftqueue.queue.full");
        assertThat(full.getMessage()).isEqualTo("queue orders is full: sends are refused");
        assertThat(full.getSource()).isEqualTo(new ObjectName(NODE));
        assertThat(queueNotifications.take().getSource()).isEqualTo(new ObjectName(ORDERS));
        lone.replica.fail(new java.io.IOException("Input/output error"));
        assertThat(notifications.take().getMessage())
                .contains(" stopped for good: ")
                .contains("Input/output error");
    }

    @Test
    void duplicateNodeNameGetsInstanceKey() throws JMException {
        try (var twin = new SingleNodeFixture();
                var twinBeans = NodeBeans.register(twin.node)) {
            lone.queue().send("a");
            twin.queue().send("b");
            await().until(() -> names().equals(Set.of(NODE, ORDERS, NODE + ",instance=2", ORDERS + ",instance=2")));
            assertThat(twinBeans).isNotNull();
        }
        assertThat(names()).containsExactlyInAnyOrder(NODE, ORDERS);
    }

    @Test
    void namesAreQuotedOnlyWhereTheyNeedIt() {
        assertThat(Registry.value("node01")).isEqualTo("node01");
        assertThat(Registry.value("node-01.example_x")).isEqualTo("node-01.example_x");
        assertThat(Registry.value("node:01")).isEqualTo("\"node:01\"");
        assertThat(Registry.value("node*")).isEqualTo("\"node\\*\"");
    }

    @Test
    @Tag("gate")
    void consoleNeedsNoLibraryClasses() throws Exception {
        sendAndAwaitBean("a", "b");
        JMXConnectorServer connector = JMXConnectorServerFactory.newJMXConnectorServer(
                new JMXServiceURL("service:jmx:rmi://localhost"), null, server);
        connector.start();
        try {
            Path probe = Path.of(NodeBeansTest.class.getResource("Probe.java").toURI());
            String seen = SystemCommand.run(
                    ChildJvm.JAVA, probe.toString(), connector.getAddress().toString());
            assertThat(seen.lines())
                    .containsExactly(
                            "name " + NODE,
                            "name " + ORDERS,
                            "summary node01 Leader*",
                            "members 1 first node01",
                            "stats true",
                            "depth 2",
                            "browse [a, b]",
                            "error java.lang.IllegalStateException MembershipException: "
                                    + "nothing answers at localhost:2; nothing changed",
                            "purge 2");
        } finally {
            connector.stop();
        }
    }

    @Test
    void namedMessagesAreFoundAndCancelled() throws Exception {
        lone.queue().send("a", SendOptions.none().name("reminder").priority(4));
        await().until(() -> names().contains(ORDERS));

        assertThat(((CompositeData) invoke(ORDERS, "find", "reminder")).get("headers"))
                .isEqualTo("{:name=reminder, :priority=4}");
        assertThat(invoke(ORDERS, "cancel", "reminder")).isEqualTo("message 1 is cancelled, on all members");
        for (String operation : List.of("find", "cancel")) {
            assertThatThrownBy(() -> invoke(ORDERS, operation, "reminder"))
                    .hasMessageContaining("message named reminder");
        }
    }

    @Test
    void optionalSettingsAreShownUntilReset() throws Exception {
        lone.queue().send("a");
        lone.node.configureQueue("failed", QueueSettings.DEFAULTS).join();
        await().until(() -> names().contains(ORDERS));

        var optional =
                Map.of("rateLimit", "10/s", "maxLeased", "3", "deadLetterQueue", "failed", "maxMessageBytes", "99");
        for (var setting : optional.entrySet()) {
            Object[] key = {setting.getKey()};
            invoke(ORDERS, "changeSetting", setting.getKey(), setting.getValue());
            assertThat(((TabularData) attribute(ORDERS, "Settings")).get(key).get("value"))
                    .isEqualTo(setting.getValue());
            invoke(ORDERS, "resetSetting", setting.getKey());
            assertThat(((TabularData) attribute(ORDERS, "Settings")).containsKey(key))
                    .isFalse();
        }
    }

    @Test
    void extendedTimeToLiveSavesStoredMessages() throws Exception {
        lone.queue().changeSettings(Map.of("timeToLive", "1h"));
        sendAndAwaitBean("a");
        assertThatThrownBy(() -> invoke(ORDERS, "extendTimeToLive", "long")).hasMessageContaining("timeToLive");

        invoke(ORDERS, "extendTimeToLive", " 3h");

        lone.replica.advanceTime(Duration.ofHours(2));
        assertThat(lone.queue().poll()).isEqualTo("a");
    }
}
