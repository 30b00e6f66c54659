package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanParameterInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.openmbean.CompositeData;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator's daily work in JConsole, on a real node. */
class ConsoleTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final MBeanServer SERVER = ManagementFactory.getPlatformMBeanServer();

    /** What JConsole puts into the field of a parameter, by its type. */
    private static final Map<String, Object> PREFILLED =
            Map.of("int", 0, "long", 0L, "boolean", true, "java.lang.String", "String");

    private final RaftQueue<String> orders = node.queue(name, PayloadCodec.string());
    private final RaftQueue<String> parked = node.queue(name + "-dead", PayloadCodec.string());

    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    private static ObjectName nodeBean() throws JMException {
        return new ObjectName("io.raftqueue:type=Node,node=" + node.id());
    }

    private ObjectName queueBean() throws JMException {
        var bean = new ObjectName("io.raftqueue:type=Queue,node=" + node.id() + ",name=" + name);
        await().until(() -> SERVER.isRegistered(bean));
        return bean;
    }

    private static Object invoke(ObjectName bean, String operation, Object... arguments) throws JMException {
        MBeanOperationInfo info = Stream.of(SERVER.getMBeanInfo(bean).getOperations())
                .filter(each -> each.getName().equals(operation))
                .findFirst()
                .orElseThrow();
        String[] types =
                Stream.of(info.getSignature()).map(MBeanParameterInfo::getType).toArray(String[]::new);
        return SERVER.invoke(bean, operation, arguments, types);
    }

    private static Object[] prefilled(MBeanOperationInfo operation) {
        return Stream.of(operation.getSignature())
                .map(parameter -> PREFILLED.get(parameter.getType()))
                .toArray();
    }

    private void fail(String payload, String error) {
        orders.send(payload);
        orders.leaseAsync(WAIT).join().reject(error);
    }

    private void moveDeadLetters(int count) {
        parked.configure(settings -> settings.maxMessages(count));
        orders.configure(settings -> settings.deadLetterQueue(parked.name()));
        await().until(() -> parked.size() == count);
    }

    private static List<String> cells(Object table) {
        return Stream.of((String[]) table)
                .map(line -> line.strip().replaceAll(" {2,}", "|"))
                .toList();
    }

    @Test
    @Tag("gate")
    void everyOperationWorksWithThePrefilledValuesOrSaysWhatToEnter() throws JMException {
        fail("a", "no customer");
        var softly = new SoftAssertions();
        List<String> worked = new ArrayList<>();
        assertThat(SERVER.isRegistered(queueBean())).isTrue();

        for (ObjectName bean : SERVER.queryNames(new ObjectName("io.raftqueue:node=" + node.id() + ",*"), null)) {
            boolean leftOver = bean.getKeyProperty("name") != null && !bean.equals(queueBean());
            for (var operation : leftOver
                    ? new MBeanOperationInfo[0]
                    : SERVER.getMBeanInfo(bean).getOperations()) {
                Object[] values = prefilled(operation);
                Throwable refusal = catchThrowable(() -> invoke(bean, operation.getName(), values));
                if (refusal == null) {
                    worked.add(operation.getName());
                } else {
                    MBeanParameterInfo first = operation.getSignature()[0];
                    softly.assertThat(refusal.getCause().getMessage())
                            .as(operation.getName())
                            .containsIgnoringCase("for " + first.getName() + ", enter " + first.getDescription());
                }
            }
        }

        softly.assertThat(worked)
                .contains("browse", "browseDead", "browseDeadMoved", "errors", "redrive", "tenants", "subscriptions");
        softly.assertThat(worked)
                .doesNotContain("send", "subscribe", "convertToTopic", "purgeTenant", "join", "remove", "lead");
        softly.assertAll();
    }

    @Test
    void thePrefilledLimitListsMessages() throws JMException {
        fail("a", "no customer");

        assertThat((CompositeData[]) invoke(queueBean(), "browseDead", 0)).hasSize(1);
    }

    /** JConsole shows an array of strings as one table, but composite data one row at a time. */
    @Test
    void oneTableShowsAllQueues() throws JMException {
        fail("a", "no customer");
        fail("b", "no customer");
        moveDeadLetters(1);
        orders.configure(settings -> settings.maxMessages(1).paused(true));
        orders.send("c");
        orders.deadLetters().redrive(RedriveOptions.all().moved(true));

        String[] table = (String[]) SERVER.getAttribute(nodeBean(), "Queues");

        assertThat(cells(table))
                .satisfiesExactly(
                        line -> assertThat(line)
                                .isEqualTo("QUEUE|READY|LEASED|DELAYED|DEAD|OLDEST|HEAP|DISK|WAITING|STATE"),
                        line -> assertThat(line)
                                .matches(name + "\\|1\\|0\\|0\\|2\\|\\w+(\\|\\d+ B){2}\\|0\\|paused, redriving"),
                        line -> assertThat(line).matches(name + "-dead\\|1\\|0\\|0\\|0\\|\\w+(\\|\\d+ B){2}\\|0"));
        assertThat(table[1].indexOf("paused")).isEqualTo(table[0].indexOf("STATE"));
        assertThat(SERVER.getAttribute(queueBean(), "DeadTotal")).isEqualTo(2L);
    }

    @Test
    void tenantsAreListedWithTheirLimitsAndPurged() throws JMException {
        orders.changeSettings(Map.of("tenantMaxLeased", "1", "tenantMaxMessages", "3"));
        orders.sendAll(List.of("a", "b", "c"), payload -> SendOptions.none().tenant("acme"));
        orders.send("d", SendOptions.none().tenant("<html>"));
        assertThat(orders.leaseAsync(WAIT).join().payload()).isEqualTo("a");
        ObjectName bean = queueBean();

        assertThat(cells(invoke(bean, "tenants", 0)))
                .map(line -> line.replaceAll("\\|\\d+[a-z]+", "|age"))
                .containsExactly(
                        "TENANT|READY|LEASED|DELAYED|DEAD|OLDEST|STATE",
                        "acme|2|1|0|0|age|throttled by tenantMaxLeased, refused by tenantMaxMessages",
                        "<html>|1|0|0|0|age");
        assertThat((String[]) invoke(bean, "tenants", 0)).noneMatch(line -> line.startsWith("<html>"));
        assertThat(((CompositeData[]) invoke(bean, "browse", 1))[0].get("headers"))
                .isEqualTo("{raftqueue.tenant=acme}");
        try (var log = new LoggedLines("io.raftqueue.jmx")) {
            assertThat(invoke(bean, "purgeTenant", "acme")).isEqualTo(2L);
            assertThat(log.drain()).containsExactly("WARN JMX purgeTenant of " + bean + " with [acme] returned: 2");
        }
        assertThat(orders.browse(9)).map(Message::payload).containsExactly("d");
    }

    @Test
    void theNotificationForARefusedTenantDoesNotCallItsQueueFull() throws JMException {
        orders.changeSettings(Map.of("tenantMaxMessages", "1"));
        var message = new CompletableFuture<String>();
        SERVER.addNotificationListener(
                queueBean(), (event, unused) -> message.complete(event.getMessage()), null, null);

        assertThatThrownBy(() -> orders.sendAll(
                        List.of("a", "b"), payload -> SendOptions.none().tenant("acme")))
                .hasMessageContaining("tenant acme");

        assertThat(message)
                .succeedsWithin(WAIT)
                .asString()
                .contains("tenantMaxMessages")
                .doesNotContain("is full");
    }

    @Test
    void aTopicIsManagedWithThePrefilledValues() throws JMException {
        fail("a", "no customer");
        ObjectName bean = queueBean();
        assertThat(catchThrowable(() -> invoke(bean, "subscribe", "billing", "String", true)))
                .hasMessageContaining("is in use");

        invoke(bean, "convertToTopic", "billing, emails");
        invoke(bean, "subscribe", "audit", "String", true);
        invoke(bean, "subscribe", "emails", "type=paid,new; !test", false);
        node.queue("audit", PayloadCodec.string()).changeSettings(Map.of("maxMessages", "1"));
        assertThat(invoke(bean, "send", "b")).asString().contains("published to topic");
        assertThat(catchThrowable(() -> invoke(bean, "send", "c"))).hasMessageContaining("subscriber audit");
        invoke(bean, "unsubscribe", "billing");

        assertThat(cells(invoke(bean, "subscriptions")))
                .containsExactly(
                        "SUBSCRIBER|BACKLOG|FORWARDED|DROPPED|REFUSED|STATE AND FILTER",
                        "audit|1|1|0|1|blocking, all messages",
                        "emails|0|0|0|0|drops when full, !test; type=new,paid");
        assertThat(((String[]) invoke(bean, "subscriptions"))[2])
                .as("the end, to which JConsole scrolls")
                .endsWith("\n ");
    }

    @Test
    void anOutcomeIsShownByIdOrKey() throws JMException {
        fail("a", "no customer");
        ObjectName bean = queueBean();
        assertThat(catchThrowable(() -> invoke(bean, "outcome", 1L))).hasMessageContaining("keepOutcomes");
        invoke(bean, "changeSetting", "keepOutcomes", "1h");
        long dead = orders.deadLetters().browse(1).get(0).message().id();
        long id = orders.send("b", SendOptions.none().key("B"));
        var delivery = orders.leaseAsync(WAIT).join();
        delivery.setResult(List.of(7));
        delivery.ack();

        assertThat(invoke(bean, "outcome", dead)).asString().endsWith("dead\nerror: no customer");
        assertThat(invoke(bean, "outcome", id))
                .isEqualTo(invoke(bean, "outcomeByKey", "B"))
                .asString()
                .endsWith("done\nresult (application/json): [7]");
        assertThat(SERVER.getAttribute(bean, "OutcomesKept")).isEqualTo(1L);
        assertThat(SERVER.getAttribute(bean, "OutcomesForgotten")).isEqualTo(0L);
    }

    @Test
    void aSendCreatesItsQueueAndTellsJsonFromText() throws JMException {
        assertThat(invoke(nodeBean(), "send", name, "{\"id\": 7}")).asString().contains("application/json");
        assertThat(invoke(queueBean(), "send", "grüß dich")).asString().contains("text/plain");

        assertThat(node.queue(name, Object.class).poll()).isEqualTo(Map.of("id", 7));
        assertThat(orders.poll()).isEqualTo("grüß dich");
    }

    @Test
    void deadLettersAreCountedListedAndRedrivenByError() throws JMException {
        fail("a", "no customer 1");
        fail("b", "HTTP 503 from billing");
        fail("c", "no customer 22");
        moveDeadLetters(2);
        String customer = RedriveOptions.errorId("no customer 3");
        String billing = RedriveOptions.errorId("HTTP 503 from billing");

        assertThat(cells(invoke(queueBean(), "errors")))
                .containsExactly(
                        "ERROR|COUNT|TEXT", customer + "|2|no customer #", billing + "|1|HTTP 503 from billing");
        assertThat((CompositeData[]) invoke(queueBean(), "browseByError", " " + customer + " ", 0))
                .extracting(row -> row.get("payload") + ": " + row.get("state"))
                .containsExactly("a: dead, in queue " + parked.name(), "c: dead");
        assertThat((CompositeData[]) invoke(queueBean(), "browseByError", customer, 1))
                .hasSize(1);

        orders.configure(settings -> settings.maxMessages(9));
        invoke(queueBean(), "redriveByError", billing, 0);

        await().until(() -> orders.deadLetters().redrives().get(0).hasEnded());
        assertThat(orders.browse(9)).map(Message::payload).containsExactly("b");
    }

    @Test
    void operationsThatDeleteComeLastAndSaySo() throws JMException {
        orders.send("a");
        List<MBeanOperationInfo> all =
                Arrays.asList(SERVER.getMBeanInfo(queueBean()).getOperations());

        assertThat(all.subList(all.size() - 6, all.size()))
                .allMatch(operation -> operation.getDescription().startsWith("Permanently deletes"))
                .map(MBeanOperationInfo::getName)
                .containsExactly("cancel", "cancelById", "delete", "purge", "purgeDead", "purgeTenant");
    }

    @Test
    void everyDeletionIsAWarningWithItsResult() throws JMException {
        fail("dead", "no customer");
        List<Long> ids = orders.sendAll(List.of("a", "b", "c"));
        ObjectName bean = queueBean();

        try (var log = new LoggedLines("io.raftqueue.jmx")) {
            invoke(bean, "delete", ids.get(0));
            invoke(bean, "purge");
            invoke(bean, "purgeDead");
            invoke(nodeBean(), "deleteQueue", name);

            assertThat(log.drain())
                    .satisfiesExactly(
                            line -> assertThat(line).startsWith("WARN JMX delete of " + bean + " with [" + ids.get(0)),
                            line -> assertThat(line).isEqualTo("WARN JMX purge of " + bean + " returned: 2"),
                            line -> assertThat(line).isEqualTo("WARN JMX purgeDead of " + bean + " returned: 1"),
                            line -> assertThat(line).startsWith("WARN JMX deleteQueue of " + nodeBean()));
        }
    }

    @Test
    void everyOperationThatChangesAnythingIsAudited() throws JMException {
        orders.send("a");
        for (ObjectName bean : List.of(nodeBean(), queueBean())) {
            for (MBeanOperationInfo operation : SERVER.getMBeanInfo(bean).getOperations()) {
                Object[] values = prefilled(operation);
                try (var audit = new LoggedLines("io.raftqueue.audit")) {
                    Throwable refusal = catchThrowable(() -> invoke(bean, operation.getName(), values));

                    assertThat(audit.drain())
                            .as(operation.getName())
                            .hasSize(operation.getImpact() == MBeanOperationInfo.INFO ? 0 : 1)
                            .allMatch(line -> line.contains("JMX " + operation.getName() + " of " + bean))
                            .allMatch(line -> line.endsWith(" failed") == (refusal != null));
                }
            }
        }
    }

    @Test
    void noPayloadIsLogged() throws JMException {
        orders.configure(settings -> settings.maxMessages(1));
        ObjectName bean = queueBean();

        try (var log = new LoggedLines("io.raftqueue")) {
            invoke(bean, "send", "confidential");
            assertThatThrownBy(() -> invoke(nodeBean(), "send", name, "confidential"))
                    .hasMessageContaining("is full");

            assertThat(log.drain())
                    .noneMatch(line -> line.contains("confidential"))
                    .filteredOn(line -> line.contains("JMX send"))
                    .hasSize(2);
        }
    }

    @Test
    void movedDeadLettersAreCountedListedAndRedriven() {
        parked.send("foreign");
        orders.configure(settings -> settings.deadLetterQueue(parked.name()).maxMessages(1));
        fail("a", "no customer");
        fail("b", "no customer");
        var bean = QueueBeans.of(node, name);
        await().until(() -> bean.getDeadMoved() == 2);
        assertThat(bean.browseDeadMoved(1))
                .map(row -> row.payload() + ": " + row.error())
                .containsExactly("a: no customer");

        assertThat(bean.redrive(0)).startsWith("redrive 1");

        await().until(() -> bean.redrives().get(0).contains("the target queue is full"));
        assertThat(bean.cancelRedrive(1)).contains("CANCELLED, 1 redriven");
        assertThatThrownBy(() -> bean.cancelRedrive(2)).hasMessageContaining("no running or recent redrive 2");
        assertThat(orders.poll()).isEqualTo("a");

        // A console cannot deserialize an exception of this library.
        assertThatThrownBy(() -> QueueBeans.of(node, "deleted").redrive(0))
                .isExactlyInstanceOf(IllegalArgumentException.class)
                .hasNoCause();
    }
}
