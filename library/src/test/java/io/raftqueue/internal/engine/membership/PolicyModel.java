package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.membership.VoterPolicy.Contact;
import io.raftqueue.internal.engine.membership.VoterPolicy.Node;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import io.raftqueue.internal.engine.membership.VoterPolicy.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A cluster that is reduced to what {@link VoterPolicy} decides on: machines, a partition, the committed voters, and at
 * most one uncommitted change, which only some machines have stored. Each {@link #step} is one election, append or commit.
 */
final class PolicyModel {
    static final class Machine {
        final String id;
        final boolean listed;
        boolean up = true;
        boolean closing;
        boolean cutOff;
        /** Whether a minute has passed since it last responded to the present leader. */
        boolean silent;

        Machine(String id, boolean listed) {
            this.id = id;
            this.listed = listed;
        }
    }

    final int target;
    final Map<String, Machine> machines = new TreeMap<>();
    final Set<String> members = new TreeSet<>();
    /** The voters of the same cluster without the policy. */
    final Set<String> fixedVoters;
    /** The voters of every configuration that was appended. */
    final List<Set<String>> history = new ArrayList<>();

    Set<String> voters = new TreeSet<>();

    @Nullable
    Machine leader;

    private final Random random;
    private @Nullable Set<String> uncommitted;
    private final Set<String> holders = new TreeSet<>();

    /** The machines are n0, n1 and so on. The first {@code target} of them vote, and n0 leads. */
    PolicyModel(int target, int size, boolean withList, Random random) {
        this.target = target;
        this.random = random;
        for (int i = 0; i < size; i++) {
            machines.put("n" + i, new Machine("n" + i, withList && i < target));
            members.add("n" + i);
            if (i < target) {
                voters.add("n" + i);
            }
        }
        fixedVoters = Set.copyOf(voters);
        leader = machine(0);
    }

    Machine machine(int number) {
        return machines.get("n" + number);
    }

    private static boolean connected(Machine a, Machine b) {
        return a.up && b.up && a.cutOff == b.cutOff;
    }

    private boolean wins(Machine candidate, Set<String> electorate, Set<String> refusing) {
        long votes = electorate.stream()
                .filter(id -> connected(candidate, machines.get(id)) && !refusing.contains(id))
                .count();
        return candidate.up && 2 * votes > electorate.size();
    }

    /** A machine with the uncommitted change counts the new voters, and does not vote for one without it. */
    private boolean canLead(Machine m) {
        return (uncommitted != null && holders.contains(m.id))
                ? (voters.contains(m.id) || uncommitted.contains(m.id)) && wins(m, uncommitted, Set.of())
                : voters.contains(m.id) && wins(m, voters, holders);
    }

    boolean isAvailable() {
        return machines.values().stream().anyMatch(this::canLead);
    }

    boolean isAvailableWithoutPolicy() {
        return fixedVoters.stream().anyMatch(id -> wins(machines.get(id), fixedVoters, Set.of()));
    }

    boolean isSwapping() {
        return uncommitted != null || voters.size() != target;
    }

    void passMinute() {
        Machine present = leader;
        machines.values().forEach(m -> m.silent = present != null && canLead(present) && !connected(present, m));
    }

    /** Returns false if nothing is left to do. */
    boolean step() {
        Machine present = leader;
        if (present == null || !canLead(present)) {
            return elect();
        }
        for (Machine m : machines.values()) {
            if (connected(present, m)) {
                m.silent = false;
                members.add(m.id);
            }
        }
        if (uncommitted != null) {
            voters = uncommitted;
            uncommitted = null;
            holders.clear();
            return true;
        }
        Step step = VoterPolicy.next(
                        target, members.stream().map(id -> view(present, id)).toList())
                .orElse(null);
        if (step != null) {
            apply(present, step);
        }
        return step != null;
    }

    /** Runs until the policy is content, which it must be soon. */
    void settle() {
        for (int steps = 0; step(); steps++) {
            if (steps > 100) {
                throw new AssertionError("the policy does not come to rest: " + history);
            }
        }
    }

    private boolean elect() {
        List<Machine> able =
                new ArrayList<>(machines.values().stream().filter(this::canLead).toList());
        Collections.shuffle(able, random);
        lead(able.isEmpty() ? null : able.get(0));
        return leader != null;
    }

    private void lead(@Nullable Machine next) {
        leader = next;
        machines.values().forEach(m -> m.silent = false);
        if (next != null && !holders.contains(next.id)) {
            uncommitted = null;
            holders.clear();
        }
    }

    private Node view(Machine present, String id) {
        Machine m = machines.get(id);
        Contact contact = connected(present, m)
                ? Contact.LIVE
                : m.closing && !m.listed ? Contact.CLOSED : m.silent ? Contact.SILENT : Contact.DOWN;
        long absentNanos = contact == Contact.LIVE ? 0 : m.silent ? 2 * VoterPolicy.SILENT_NANOS : 1;
        return new Node(
                id,
                voters.contains(id),
                m == present,
                m.listed,
                contact,
                absentNanos,
                absentNanos == 0,
                m.closing,
                true,
                Option.SET);
    }

    private void apply(Machine present, Step step) {
        switch (step.action()) {
            case WAIT -> throw new AssertionError("every live member of the model has just responded: " + step);
            case REMOVE -> members.remove(step.id());
            case TRANSFER_LEADERSHIP -> lead(machines.get(step.id()));
            case PROMOTE, DEMOTE -> {
                Set<String> next = new TreeSet<>(voters);
                if (!next.remove(step.id())) {
                    next.add(step.id());
                }
                uncommitted = next;
                history.add(next);
                holders.add(present.id);
                members.stream()
                        .filter(id -> connected(present, machines.get(id)) && random.nextBoolean())
                        .forEach(holders::add);
            }
        }
    }
}
