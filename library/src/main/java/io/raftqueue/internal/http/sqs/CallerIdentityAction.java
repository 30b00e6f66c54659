package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.http.Response;
import java.util.concurrent.CompletableFuture;

/** {@code GetCallerIdentity} of STS, from which Terraform and its modules learn the account in the ARNs of queues. */
final class CallerIdentityAction {
    private CallerIdentityAction() {}

    static CompletableFuture<Response> get(SqsRequest request) {
        Client client = request.call().principal().client();
        String user = client == null ? "anonymous" : client.name();
        return CompletableFuture.completedFuture(request.response(new Struct()
                .with(Field.ACCOUNT, Identifiers.ACCOUNT)
                .with(Field.ARN, "arn:aws:iam::" + Identifiers.ACCOUNT + ":user/" + user)
                .with(Field.USER_ID, user)));
    }
}
