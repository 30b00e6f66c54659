package io.raftqueue.server.client;

import io.raftqueue.internal.text.HostPort;
import org.jspecify.annotations.Nullable;

/** Says in one line why a node refused something, and what to do. */
final class RefusalText {
    private RefusalText() {}

    static CommandFailure of(HostPort server, String request, boolean repeatable, NodeClient.Answer answer) {
        String detail = answer.detail().replaceAll("\\s*\\R\\s*", " ");
        if (answer.wantsHttps()) {
            return CommandFailure.runtime(server + " speaks https: add --ca=FILE, the ca.pem of its cluster, and"
                    + " --token-file=FILE if it asks for tokens");
        }
        if (answer.problem() == null) {
            String answered = server + " answered " + request + " with " + detail;
            boolean open = !repeatable && answer.leavesOutcomeOpen();
            String doubt = open ? "; it may have been done, so look before you repeat it" : "";
            return answer.status() >= 502 && answer.status() <= 504
                    ? CommandFailure.temporary(answered + ", as a proxy does: start the nodes behind it" + doubt)
                    : CommandFailure.runtime(answered + ": give --server the HTTP address of a RaftQueue node" + doubt);
        }
        return switch (answer.status()) {
            case 401, 403 ->
                CommandFailure.runtime(detail + "; give the token by --token-file=FILE or in " + Login.TOKEN);
            case 404 -> CommandFailure.nothing(detail);
            case 429, 500, 503, 504, 507 -> CommandFailure.temporary(detail + cure(answer.problem()));
            default -> CommandFailure.runtime(detail + cure(answer.problem()));
        };
    }

    private static String cure(@Nullable String problem) {
        return switch (String.valueOf(problem)) {
            case "queue-full" -> "; \"queue set QUEUE maxMessages=N\" makes room, and so does whoever receives";
            case "outcome-unknown" -> "; look before you repeat it";
            default -> "";
        };
    }
}
