package io.raftqueue.internal.engine.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.membership.VoterPolicy.Contact;
import io.raftqueue.internal.engine.membership.VoterPolicy.Node;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class VoterPolicyTest {
    /** Members a to c are listed. A capital letter votes, and the first member leads. */
    private static Node node(String text, boolean leader) {
        String id = text.substring(0, 1).toLowerCase(Locale.ROOT);
        Contact contact = text.contains("down")
                ? Contact.DOWN
                : text.contains("3s")
                        ? Contact.UNRESPONSIVE
                        : text.contains("silent")
                                ? Contact.SILENT
                                : text.contains("closed") ? Contact.CLOSED : Contact.LIVE;
        return new Node(
                id,
                !text.startsWith(id),
                leader,
                id.compareTo("c") <= 0,
                contact,
                absentNanos(text, contact),
                contact == Contact.LIVE || text.contains("full"),
                text.contains("clos"),
                !text.contains("behind"),
                text.contains("old") ? Option.UNSET : text.contains("unknown") ? Option.UNKNOWN : Option.SET);
    }

    /** The lost members have been lost for a second, and a "quiet" one has shown no sign of life since. */
    private static long absentNanos(String text, Contact contact) {
        long second = 1_000_000_000L;
        return switch (contact) {
            case LIVE -> text.contains("quiet") ? 2 * second : 0;
            case DOWN, CLOSED -> second;
            case UNRESPONSIVE -> VoterPolicy.UNRESPONSIVE_NANOS + second;
            case SILENT -> VoterPolicy.SILENT_NANOS + second;
        };
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(delimiter = '|', textBlock = """
            A B C u                       | nothing
            A B u c                       | PROMOTE c: the cluster had 2 voters instead of 3
            U v                           | PROMOTE v: the cluster had 1 voter instead of 3
            A B u:behind v:closing w:down | nothing
            A B C:down u                  | nothing
            A B C:closing u               | nothing
            A B C:silent                  | nothing
            A B C:silent u                | DEMOTE c: it has not responded for a minute
            U V W:down x                  | nothing
            U V W:3s x                    | DEMOTE w: it has not responded for 3 s
            U V W:3s:full x               | DEMOTE w: it has stored nothing for 3 s
            A B C:silent:full u           | DEMOTE c: it has stored nothing for a minute
            U:3s:full V W x               | TRANSFER_LEADERSHIP v: it has stored nothing for 3 s
            U V:quiet W:3s x              | WAIT w: it has not responded for 3 s
            U:quiet V W:closed x          | WAIT w: it has closed
            A B:quiet C:silent u          | WAIT c: it has not responded for a minute
            U V:quiet W:3s X              | DEMOTE w: it has not responded for 3 s
            U:3s:full V W:3s x            | WAIT w: it has not responded for 3 s
            U V W:3s x:behind             | nothing
            U V W:3s:old x                | nothing
            U V W:3s:unknown x            | nothing
            A B U:3s:unknown c            | nothing
            U V:3s W:3s x                 | WAIT v: it has not responded for 3 s
            U V W x:3s                    | nothing
            A B C:3s u                    | nothing
            U V W:closed x                | DEMOTE w: it has closed
            U V W:closing                 | nothing
            U V W:closing x               | PROMOTE x: w is closing
            U V:silent W:closing X        | DEMOTE v: it has not responded for a minute
            U V:down W:closing X          | DEMOTE w: it is closing
            U V W:down X                  | DEMOTE w: the cluster had 4 voters instead of 3
            U V W X                       | DEMOTE v: the cluster had 4 voters instead of 3
            U:closing V:closing W X       | DEMOTE v: it is closing
            U:closing V:old W:down X      | TRANSFER_LEADERSHIP x: it is closing
            U A:closing B C               | TRANSFER_LEADERSHIP b: the cluster had 4 voters instead of 3
            A B U c                       | PROMOTE c: members lists it, and not u
            A B:silent U v                | nothing
            A B:silent U c                | PROMOTE c: members lists it, and not u
            A B U:closing c:down v        | DEMOTE u: it is closing
            A B:down U:closing v          | nothing
            A U v                         | PROMOTE v: the cluster had 2 voters instead of 3
            A B C U:old                   | nothing
            A B C U:unknown               | nothing
            A B C U:old:silent            | DEMOTE u: it has not responded for a minute
            A B C u:old                   | PROMOTE u: it runs without the voters option
            A B C U:old V:old W:old X:old y:old | nothing
            A B C u:closed                | REMOVE u: it has closed
            A B C u:silent:unknown        | REMOVE u: it has not responded for a minute
            A B C u:silent:old v:closing  | nothing
            A B U c:silent                | nothing
            """)
    void choosesTheNextStepForThreeVoters(String members, String expected) {
        assertNextStep(3, members, expected);
    }

    /** A second unlisted voter would cost the listed ones their majority, so the cluster cannot grow. It can still swap. */
    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource(delimiter = '|', textBlock = """
            A B U v              | nothing
            A B U:3s             | nothing
            A B U:3s v           | DEMOTE u: it has not responded for 3 s
            A B u:3s v           | PROMOTE v: the cluster had 2 voters instead of 5
            A B U:closing v      | DEMOTE u: it is closing
            A B:silent U v       | nothing
            A B U:3s c           | PROMOTE c: the cluster had 3 voters instead of 5
            """)
    void choosesTheNextStepWithTooFewOfFiveVoters(String members, String expected) {
        assertNextStep(5, members, expected);
    }

    private static void assertNextStep(int target, String members, String expected) {
        List<Node> nodes = Arrays.stream(members.split(" "))
                .map(text -> node(text, members.startsWith(text)))
                .toList();

        assertThat(VoterPolicy.next(target, nodes)
                        .map(step -> step.action() + " " + step.id() + ": " + step.reason())
                        .orElse("nothing"))
                .isEqualTo(expected);
    }
}
