package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics on the command line. */
@Tag("gate")
class TopicCommandsTest extends ProxiedNodeFixture {
    private final String billing = name + "-billing";
    private final String emails = name + "-emails";

    private CommandRun succeed(String... arguments) {
        return run(arguments).exitedWith(0);
    }

    @Test
    void queuesSubscribeAreListedAndUnsubscribe() {
        succeed("subscribe", name, billing, "--filter=type=paid,refunded", "--filter", "!test");
        succeed("subscribe", name, emails, "--filter={\"type\":{\"prefix\":\"pa\"}}", "--drop-when-full");
        succeed("set", emails, "maxMessages=1");
        succeed("send", name, "a", "--header=type=paid");
        succeed("send", name, "b", "--header=type=paid");
        succeed("send", name, "c");

        CommandRun listed = succeed("subscriptions", name, "--json=false");
        assertThat(listed.lines())
                .map(line -> line.strip().replaceAll(" {2,}", "|"))
                .containsExactly(
                        "SUBSCRIBER|BACKLOG|FORWARDED|DROPPED|REFUSED|FILTER",
                        billing + "|2|2|0|0|!test; type=paid,refunded",
                        emails + "|1|1|1|0|type=pa*|dropping");
        assertThat(listed.err()).contains("3 published, of which 1 matched no filter");
        assertThat(succeed("list", "--json=false").out()).contains("topic, drops for " + emails);
        assertThat(run("delete", name).err()).contains("0 messages and 2 subscriptions");
        assertThat(run("delete", billing).err()).contains("its subscription to " + name);

        assertThat(run("unsubscribe", name, billing).err()).contains("--yes");
        succeed("unsubscribe", name, billing, "--yes");
        run("unsubscribe", name, billing, "--yes").exitedWith(3);
        succeed("unsubscribe", name, emails, "--yes");
        run("subscriptions", name).exitedWith(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ";", "type", "type=a*b", "{\"type\":[]}", "{type:paid}"})
    void aBadFilterChangesNothing(String filter) {
        assertThat(run("subscribe", name, billing, "--filter=" + filter)
                        .exitedWith(2)
                        .err())
                .contains("--filter");
        assertThat(node.queueStats(name)).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConvertedQueuePassesOnWhatItHolds(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        queue.sendAll(List.of("taken", "a"));
        queue.send("b", SendOptions.none().name("n"));
        queue.sendAll(List.of("c", "d"), payload -> SendOptions.none().group("g"));
        queue.poll();
        node.queue(billing, PayloadCodec.string())
                .send("own", SendOptions.none().name("n"));

        assertThat(run("subscribe", name, billing).err()).contains("is in use", "--convert");
        succeed("subscribe", name, billing, emails, "--convert");

        assertThat(succeed("move", name, name, "--json").out()).contains("{\"moved\":4}");
        assertThat(stored(billing)).containsExactly("own", "a", "b", "c", "d");
        assertThat(stored(emails)).containsExactly("a", "b", "c", "d");
        run("move", name, name).exitedWith(3);
    }

    @Test
    void aMoveToATopicStopsAtAFullSubscriberInOrder() {
        RaftQueue<String> source = node.queue(name + "-source", PayloadCodec.string());
        source.sendAll(List.of("a", "too large", "b"));
        queue.addSubscription(Subscription.of(billing));
        node.queue(billing, PayloadCodec.string()).changeSettings(Map.of("maxBytes", "5"));

        assertThat(run("move", source.name(), name).err()).contains("1 messages were moved", "subscriber " + billing);
        assertThat(stored(billing)).containsExactly("a");
    }

    /** Its messages would come back for ever, and the other subscribers would get them in every round. */
    @Test
    void aMoveFromASubscriberToItsTopicIsRefused() {
        queue.convertToTopic(List.of(Subscription.of(billing), Subscription.of(emails)));
        queue.send("a");

        CommandRun refused = run("move", billing, name, "--max=5");

        assertThat(stored(emails)).containsExactly("a");
        assertThat(refused.code()).isEqualTo(2);
        assertThat(refused.err()).contains(billing + " subscribes to " + name, "unsubscribe");
    }

    @Test
    void consumersOfATopicAreToldOfItsSubscribers() {
        queue.addSubscription(Subscription.of(billing));

        for (CommandRun run : List.of(
                run("receive", name),
                run("receive", name, "--wait=10ms"),
                run("work", name, "--until-empty", "--", "cat"))) {
            assertThat(run.err()).containsOnlyOnce("is a topic").contains(billing);
        }
        assertThat(run("receive", billing).err()).isEmpty();
    }

    @Test
    void anImportRestoresSubscriptionsWithoutForwardingAnything(@TempDir Path directory)
            throws IOException, InterruptedException {
        List<Subscription> subscriptions = List.of(
                Subscription.of(billing).where("type", "a,b").whereAbsent("type"),
                Subscription.of(emails).dropWhenFull(true));
        try (RaftNode old = standalone(directory)) {
            RaftQueue<String> topic = old.queue(name, PayloadCodec.string());
            topic.send("held");
            topic.convertToTopic(subscriptions);
            old.queue(billing, PayloadCodec.string())
                    .send("own", SendOptions.none().key("k"));
            topic.send("copy", SendOptions.none().key("k"));
        }
        List<String> export = ExportImportTest.export(directory);

        runWithStdin(export, "import", "--settings").exitedWith(0);
        assertThat(queue.subscriptions()).map(SubscriptionStatus::subscription).isEqualTo(subscriptions);
        assertThat(runWithStdin(export, "import", "--settings").err()).contains("is a topic here", "--to=" + name);
        assertThat(stored()).containsExactly("held");
        assertThat(stored(billing)).containsExactly("own", "copy");
        assertThat(stored(emails)).containsExactly("copy");

        assertThat(runWithStdin(export, "import", "--to=" + name + "-all").err())
                .contains("subscriptions of " + name);
        assertThat(stored(name + "-all")).containsExactly("held", "own", "copy", "copy");
    }

    /** A large batch probes for known keys, with messages that match no filter. */
    @Test
    void anImportPublishesToATopicOnce() {
        queue.addSubscription(Subscription.of(billing).where("type", "paid"));
        List<String> lines = numbers(40).stream()
                .map(id -> "{\"queue\":\"x\",\"state\":\"ready\",\"id\":\"" + id + "\",\"payload\":" + id
                        + ",\"headers\":{\"type\":\"paid\"}}")
                .toList();

        for (int attempt = 0; attempt < 2; attempt++) {
            runWithStdin(lines, "import", "--to=" + name).exitedWith(0);
        }
        assertThat(stored(billing)).isEqualTo(numbers(40));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commandsSayWhatTheyDoNotAchieve(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        succeed("subscribe", name, billing, "--filter=type=paid");

        assertThat(succeed("subscribe", name, billing, "--drop-when-full").err())
                .contains("had the filter type=paid");
        for (CommandRun run : List.of(
                succeed("set", name, "paused=true"),
                run("purge", name),
                run("purge", name, "--yes"),
                run("purge", name, "--tenant=a"),
                run("requeue", name),
                run("remove", name, "1", "--yes"),
                run("release", name, "1"))) {
            assertThat(run.err())
                    .containsOnlyOnce("warning: " + name + " is a topic")
                    .contains(billing);
        }
        assertThat(succeed("set", billing, "delay=1h").err()).isEmpty();
        assertThat(succeed("send", billing, "a", "--group=g").err()).contains("in a group is ready at once");
    }
}
