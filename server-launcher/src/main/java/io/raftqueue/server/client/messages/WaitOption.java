package io.raftqueue.server.client.messages;

import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.server.client.terminal.OptionValue;
import java.time.Duration;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The option that waits for the outcome of a message. */
final class WaitOption {
    private static final String LONGEST = "366d";

    @Option(
            names = "--wait",
            arity = "0..1",
            fallbackValue = LONGEST,
            preprocessor = OnlyDurations.class,
            paramLabel = "TIME",
            description =
                    "Wait until the message is finished, or at most this long. The queue needs the setting keepOutcomes.")
    private @Nullable String wait;

    boolean isSet() {
        return wait != null;
    }

    /** Returns zero without the option. */
    Duration duration() {
        return wait == null ? Duration.ZERO : OptionValue.duration("--wait", wait, Duration.ZERO, TimeLimits.MAX_DELAY);
    }

    /** Keeps the option from taking the message as its value, as in {@code queue send jobs --wait hello}. */
    static final class OnlyDurations implements IParameterPreprocessor {
        @Override
        @SuppressWarnings("JdkObsolete") // picocli passes a Stack
        public boolean preprocess(
                Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            boolean attached = "=".equals(info.get("separator"));
            // Of the durations, only 0 has no unit, and it is more likely a message.
            if (!attached
                    && (arguments.isEmpty()
                            || arguments.peek().equals("0")
                            || TimeText.parse(arguments.peek()) == null)) {
                arguments.push(LONGEST);
            }
            return false;
        }
    }
}
