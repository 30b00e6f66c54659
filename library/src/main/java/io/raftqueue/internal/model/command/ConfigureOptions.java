package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link Command.Configure} that need level 7.
 *
 * @param deadLetterQueue null to leave it unchanged, empty for none
 * @param putLabels the labels to add or overwrite
 * @param removeLabels the labels to remove first
 * @param epochMillis the sender's wall clock, for {@link QueueMetadata}
 */
public record ConfigureOptions(
        Precondition precondition,
        @Nullable String deadLetterQueue,
        Map<String, String> putLabels,
        Set<String> removeLabels,
        long epochMillis) {
    /** What must hold for the queue, or the command is refused. */
    public enum Precondition {
        NONE(0),
        EXISTS(1),
        ABSENT(2);

        private final int number;

        Precondition(int number) {
            this.number = number;
        }

        private static Precondition of(long number) {
            for (Precondition precondition : values()) {
                if (precondition.number == number) {
                    return precondition;
                }
            }
            throw new IllegalArgumentException("unknown precondition " + number);
        }
    }

    // How the dead-letter queue changes, in the wire format.
    private static final int UNCHANGED = 0;
    private static final int REMOVED = 1;
    private static final int SET = 2;

    public ConfigureOptions {
        if (deadLetterQueue != null && !deadLetterQueue.isEmpty()) {
            Name.checked("name of the dead-letter queue", deadLetterQueue);
        }
        if (Math.max(putLabels.size(), removeLabels.size()) > QueueMetadata.MAX_LABELS) {
            throw new IllegalArgumentException("a queue has at most " + QueueMetadata.MAX_LABELS + " labels");
        }
        if (epochMillis < 0) {
            throw new IllegalArgumentException("a time before 1970: " + epochMillis);
        }
        putLabels.forEach(QueueMetadata::checkLabel);
        removeLabels.forEach(name -> QueueMetadata.checkLabel(name, ""));
        putLabels = Collections.unmodifiableMap(new TreeMap<>(putLabels));
        removeLabels = Collections.unmodifiableSet(new TreeSet<>(removeLabels));
    }

    /** Returns the dead-letter queue that is set, or null if it is removed or unchanged. */
    public @Nullable String target() {
        return deadLetterQueue == null || deadLetterQueue.isEmpty() ? null : deadLetterQueue;
    }

    void writeNumbers(LongConsumer out) {
        out.accept(precondition.number);
        out.accept(epochMillis);
        out.accept(deadLetterQueue == null ? UNCHANGED : deadLetterQueue.isEmpty() ? REMOVED : SET);
        out.accept(putLabels.size());
        out.accept(removeLabels.size());
    }

    void writeTexts(Consumer<String> out) {
        putLabels.forEach((name, value) -> {
            out.accept(name);
            out.accept(value);
        });
        removeLabels.forEach(out);
    }

    static ConfigureOptions read(WireReader in) {
        Precondition precondition = Precondition.of(in.getNumber("precondition"));
        long epochMillis = in.getNumber("time of a change");
        long change = in.getVarint(UNCHANGED, SET, "change of the dead-letter queue");
        int put = (int) in.getVarint(0, QueueMetadata.MAX_LABELS, "number of labels");
        int removed = (int) in.getVarint(0, QueueMetadata.MAX_LABELS, "number of removed labels");
        String deadLetterQueue = change == SET
                ? Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name"))
                : change == REMOVED ? "" : null;
        Map<String, String> putLabels = QueueMetadata.readLabels(in, put);
        var removeLabels = new TreeSet<String>();
        for (int i = 0; i < removed; i++) {
            removeLabels.add(QueueMetadata.readName(in, i == 0 ? "" : removeLabels.last()));
        }
        return new ConfigureOptions(precondition, deadLetterQueue, putLabels, removeLabels, epochMillis);
    }
}
