package io.raftqueue.server.client;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;

/** Turns an error response into a one-line message with the cause and the remedy. */
final class RefusalText {
    private RefusalText() {}

    static CommandFailure of(HostPort server, String request, boolean repeatable, NodeClient.Answer answer) {
        String detail = answer.detail().replaceAll("\\s*\\R\\s*", " ");
        if (answer.wantsHttps()) {
            return CommandFailure.runtime(
                    server + " requires https: add --ca=FILE with the cluster's ca.pem, and --token-file=FILE if it "
                            + "requires tokens");
        }
        if (answer.isSessionOver()) { // the detail is meant for clients that number their own requests
            return CommandFailure.runtime("the cluster no longer knows the outcome of " + request);
        }
        if (answer.problem() == null) {
            String answered = server + " responded to " + request + " with " + detail;
            boolean open = !repeatable && answer.leavesOutcomeOpen();
            String doubt = open ? "; it may have been applied, so check before you retry" : "";
            String line = answered + cureOfOther(answer.status()) + doubt;
            boolean passes = answer.isForNow() || answer.leavesOutcomeOpen();
            return passes ? CommandFailure.temporary(line) : CommandFailure.runtime(line);
        }
        return switch (answer.status()) {
            case 401, 403 ->
                CommandFailure.runtime(detail + "; pass the token with --token-file=FILE or in " + Login.TOKEN);
            case 404 -> CommandFailure.nothing(detail);
            case 408, 429, 500, 503, 504, 507 -> CommandFailure.temporary(detail + cure(answer));
            default -> CommandFailure.runtime(detail + cure(answer));
        };
    }

    private static String cureOfOther(int status) {
        return switch (status) {
            case 408, 429 -> ", probably from a busy proxy: try again later";
            case 413 -> ", probably from a proxy: raise its request size limit to 16 MiB";
            case 502, 503, 504 -> ", probably from a proxy: check that the nodes behind it are running";
            default -> ": set --server to the HTTP address of a RaftQueue node";
        };
    }

    private static String cure(NodeClient.Answer answer) {
        return switch (String.valueOf(answer.problem())) {
            case "queue-full" -> // also returned for too many queues or idempotency keys, where the detail already has
                                 // the remedy
                answer.detail().contains(" is full: ")
                        ? "; consume messages, or use \"queue set\" to raise maxMessages or maxBytes"
                        : "";
            case "outcome-unknown" -> "; check before you retry";
            default -> "";
        };
    }
}
