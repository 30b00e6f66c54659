package io.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class FreePortsTest {
    /** Enough to go through all ports of a JVM. */
    private static final int PORTS = 1_000;

    /** A port is unbound until its node has started, and while that node restarts. */
    @Test
    void concurrentJvmsNeverGetTheSamePort() throws Exception {
        Set<Integer> ours = Set.copyOf(FreePorts.of(PORTS));

        String printed = SystemCommand.run(ChildJvm.of(OtherJvm.class).command());
        Set<Integer> theirs = printed.lines()
                .filter(line -> line.matches("\\d+"))
                .map(Integer::valueOf)
                .collect(Collectors.toSet());
        assertThat(theirs).isNotEmpty();
        assertThat(theirs.stream().filter(ours::contains).count())
                .as("shared ports")
                .isZero();
    }

    static final class OtherJvm {
        public static void main(String[] args) {
            FreePorts.of(PORTS).forEach(System.out::println);
        }
    }
}
