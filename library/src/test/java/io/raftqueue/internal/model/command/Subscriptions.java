package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.FilterText;
import java.util.List;
import java.util.stream.IntStream;

/** Short forms for the subscriptions in tests. */
public final class Subscriptions {
    private Subscriptions() {}

    /** @param conditions see {@link FilterText} */
    public static Subscriber subscriber(String queue, boolean dropWhenFull, String... conditions) {
        return new Subscriber(queue, FilterText.parseAll(List.of(conditions)), dropWhenFull);
    }

    public static Subscribe subscribe(String topic, Subscriber... subscribers) {
        return new Subscribe(topic, List.of(subscribers), false, 1);
    }

    /** Subscribes the queues s0, s1 and so on to everything. */
    public static Subscribe subscribe(String topic, int subscribers) {
        return subscribe(
                topic,
                IntStream.range(0, subscribers)
                        .mapToObj(number -> subscriber("s" + number, false))
                        .toArray(Subscriber[]::new));
    }
}
