package io.raftqueue.server.client;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;

/** Says in one line why a node refused something, and what to do. */
final class RefusalText {
    private RefusalText() {}

    static CommandFailure of(HostPort server, String request, boolean repeatable, NodeClient.Answer answer) {
        String detail = answer.detail().replaceAll("\\s*\\R\\s*", " ");
        if (answer.wantsHttps()) {
            return CommandFailure.runtime(server + " speaks https: add --ca=FILE, the ca.pem of its cluster, and"
                    + " --token-file=FILE if it asks for tokens");
        }
        if (answer.isSessionOver()) { // its detail is for those who number requests themselves
            return CommandFailure.runtime("the cluster has forgotten what became of " + request);
        }
        if (answer.problem() == null) {
            String answered = server + " answered " + request + " with " + detail;
            boolean open = !repeatable && answer.leavesOutcomeOpen();
            String doubt = open ? "; it may have been done, so look before you repeat it" : "";
            String line = answered + cureOfOther(answer.status()) + doubt;
            boolean passes = answer.isForNow() || answer.leavesOutcomeOpen();
            return passes ? CommandFailure.temporary(line) : CommandFailure.runtime(line);
        }
        return switch (answer.status()) {
            case 401, 403 ->
                CommandFailure.runtime(detail + "; give the token by --token-file=FILE or in " + Login.TOKEN);
            case 404 -> CommandFailure.nothing(detail);
            case 408, 429, 500, 503, 504, 507 -> CommandFailure.temporary(detail + cure(answer));
            default -> CommandFailure.runtime(detail + cure(answer));
        };
    }

    private static String cureOfOther(int status) {
        return switch (status) {
            case 408, 429 -> ", as a busy proxy does: try again later";
            case 413 -> ", as a proxy does: let the proxy take requests of 16 MiB";
            case 502, 503, 504 -> ", as a proxy does: start the nodes behind it";
            default -> ": give --server the HTTP address of a RaftQueue node";
        };
    }

    private static String cure(NodeClient.Answer answer) {
        return switch (String.valueOf(answer.problem())) {
            case "queue-full" -> // also if there are too many queues or keys, and then its detail says what helps
                answer.detail().contains(" is full: ")
                        ? "; whoever receives makes room, and so does \"queue set\" with more maxMessages or maxBytes"
                        : "";
            case "outcome-unknown" -> "; look before you repeat it";
            default -> "";
        };
    }
}
