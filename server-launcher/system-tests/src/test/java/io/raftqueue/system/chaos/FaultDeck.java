package io.raftqueue.system.chaos;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Yields faults in random order without omitting any, by drawing from a shuffled deck that is refilled when empty. */
final class FaultDeck {
    private final List<FaultKind> kinds;
    private final Random random;
    private final List<FaultKind> cards = new ArrayList<>();

    FaultDeck(List<FaultKind> kinds, Random random) {
        this.kinds = kinds;
        this.random = random;
    }

    boolean isEmpty() {
        return kinds.isEmpty();
    }

    FaultKind next() {
        if (cards.isEmpty()) {
            for (FaultKind kind : kinds) {
                cards.addAll(Collections.nCopies(kind.copies(), kind));
            }
            Collections.shuffle(cards, random);
        }
        return cards.remove(cards.size() - 1);
    }
}
