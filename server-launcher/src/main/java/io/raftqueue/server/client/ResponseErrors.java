package io.raftqueue.server.client;

import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.server.client.terminal.CommandFailure;

/** Turns an error response into a one-line message with the cause and the remedy. */
final class ResponseErrors {
    private ResponseErrors() {}

    static CommandFailure of(ServerAddress server, String request, boolean idempotent, NodeClient.Response response) {
        String detail = response.detail().replaceAll("\\s*\\R\\s*", " ");
        if (response.requiresHttps()) {
            return CommandFailure.runtime(
                    server + " requires https: add --ca=FILE with the cluster's ca.pem, and --token-file=FILE if it "
                            + "requires tokens");
        }
        if (response.problem() == null) {
            String prefix = server + " responded to " + request + " with " + detail;
            boolean outcomeUnknown = !idempotent && response.isOutcomeUnknown();
            String warning = outcomeUnknown ? "; it may have been applied, so check before you retry" : "";
            String line = prefix + remedyForOtherServer(response.status()) + warning;
            boolean temporary = response.isRetryable() || response.isOutcomeUnknown();
            return temporary ? CommandFailure.temporary(line) : CommandFailure.runtime(line);
        }
        if (response.rejectsParameter("moved")) {
            return CommandFailure.runtime(
                    server
                            + " does not support --moved: it requires release 0.4.0 or later; upgrade the node, or set --server to an upgraded one");
        }
        return switch (response.status()) {
            case 401, 403 -> CommandFailure.runtime(detail + ClientCredentials.REMEDY);
            case 404 -> CommandFailure.notFound(detail);
            case 408, 429, 500, 503, 504, 507 -> CommandFailure.temporary(detail + remedy(response));
            default -> CommandFailure.runtime(detail + remedy(response));
        };
    }

    private static String remedyForOtherServer(int status) {
        return switch (status) {
            case 408, 429 -> ", probably from a busy proxy: try again later";
            case 413 -> ", probably from a proxy: raise its request size limit to 16 MiB";
            case 502, 503, 504 -> ", probably from a proxy: check that the nodes behind it are running";
            default -> ": set --server to the HTTP address of a RaftQueue node";
        };
    }

    private static String remedy(NodeClient.Response response) {
        return "outcome-unknown".equals(response.problem()) ? "; check before you retry" : "";
    }
}
