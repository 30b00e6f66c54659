package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Advances a {@code RedriveTask}. The leader proposes it, because the state machine has neither bodies nor errors.
 *
 * @param nextId where the task continues, unless it stops at a selected message
 * @param examined the number of messages that the leader looked at
 * @param selected those that the task is about, in id order
 * @param moved the bodies of the selected messages that {@linkplain Selected#moves move}, in the same order
 * @param shortage why the leader examined nothing. It is replicated so that every node can report it
 */
public record RedriveStep(
        String queue,
        Basis basis,
        long nextId,
        int examined,
        List<Selected> selected,
        List<Rewritten> moved,
        Shortage shortage)
        implements Command {
    private static final List<Shortage> SHORTAGES = List.of(Shortage.values());

    /** What the nodes lack for a move. The order is that of the wire format. */
    public enum Shortage {
        NONE(RedriveProgress.State.RUNNING),
        DISK(RedriveProgress.State.DISK_FULL),
        HEAP(RedriveProgress.State.HEAP_FULL);

        private final RedriveProgress.State state;

        Shortage(RedriveProgress.State state) {
            this.state = state;
        }

        /** Returns the state in which the task reports it. */
        public RedriveProgress.State state() {
            return state;
        }
    }

    /**
     * The state from which a step was prepared.
     *
     * @param steps how many steps the task had taken. The step has no effect after another one
     * @param readAtIndex the applied index
     */
    public record Basis(long queueUid, long task, long steps, long readAtIndex) {}

    /**
     * A message that the task is about.
     *
     * @param position how many messages the step examined before it
     * @param target an index into {@link StartRedrive#targets}; -1 if it is requeued in place, or its origin is unknown
     */
    public record Selected(long id, int position, int target) {
        public boolean moves() {
            return target >= 0;
        }
    }

    public RedriveStep {
        selected = List.copyOf(selected);
        moved = List.copyOf(moved);
        if (!selected.stream()
                .filter(Selected::moves)
                .map(Selected::id)
                .toList()
                .equals(moved.stream().map(Rewritten::id).toList())) {
            throw new IllegalArgumentException(
                    "a step of a redrive of queue " + queue + " has the bodies of other messages than it moves");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.REDRIVE_STEP;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(basis.queueUid);
        out.accept(basis.task);
        out.accept(basis.steps);
        out.accept(basis.readAtIndex);
        out.accept(SHORTAGES.indexOf(shortage));
        out.accept(nextId);
        out.accept(examined);
        out.accept(selected.size());
        for (Selected message : selected) {
            out.accept(message.id);
            out.accept(message.position);
            out.accept(message.target + 1L);
        }
        if (!moved.isEmpty()) {
            Rewritten.writeAll(moved, out);
        }
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        var basis = new Basis(
                CommandCodec.readUid(in),
                in.getNumber("id of a redrive"),
                in.getNumber("steps of a redrive"),
                in.getNumber("index of a step"));
        Shortage shortage = SHORTAGES.get((int) in.getVarint(0, SHORTAGES.size() - 1, "shortage"));
        long nextId = in.getNumber("next id of a redrive");
        int examined = in.getSmallNumber("examined messages");
        List<Selected> selected = new ArrayList<>();
        for (int left = in.getCount(0, examined, 3, "selected messages"); left > 0; left--) {
            selected.add(
                    new Selected(in.getNumber("id"), in.getSmallNumber("position"), in.getSmallNumber("target") - 1));
        }
        List<Rewritten> moved = selected.stream().anyMatch(Selected::moves) ? Rewritten.readAll(in, bodies) : List.of();
        return new RedriveStep(queue, basis, nextId, examined, selected, moved, shortage);
    }

    @Override
    public int bodies() {
        return moved.size();
    }

    @Override
    public MessageBody body(int index) {
        return moved.get(index).content();
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    /** The leader checks the disks before it reads the bodies. */
    @Override
    public boolean needsDiskSpace() {
        return false;
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
