package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** An import that was interrupted can be repeated, and stores nothing twice. */
class RepeatedImportTest extends BehindProxy {
    /** The proxy still has a batch of the first run, and passes it on when the second has asked whether it is known. */
    @Test
    void whileItsLastBatchIsStillOnItsWay() {
        var held = new AtomicReference<String>();
        Trouble holds = request -> {
            held.set(request);
            return page(404, "ends the first run, as a signal would");
        };
        proxy(with("1000001"), holds, request -> {
            pass(held.get());
            return pass(request);
        });
        piped(numbers(40), "import", "--to=" + name);

        Typed repeated = piped(numbers(40), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }

    /** The first run halves the batch for a proxy with a limit, and ends after one half. Then the limit is raised. */
    @Test
    void afterItsBatchWasHalved() {
        proxy(with("1000079"), request -> page(413, "too large"), request -> page(404, "ends the first run"));
        piped(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(40);

        Typed repeated = piped(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }

    /** As when the connection of {@code ssh host queue export DIR | queue import} breaks. */
    @Test
    void afterItsInputBrokeOff() {
        var export = numbers(1_600).stream()
                .map(n -> "{\"queue\":\"" + name + "\",\"state\":\"ready\",\"id\":\"" + n + "\",\"payload\":" + n + "}")
                .toList();
        piped(export.subList(0, 1_500), "import");

        Typed repeated = piped(export, "import");

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(1_600);
    }
}
