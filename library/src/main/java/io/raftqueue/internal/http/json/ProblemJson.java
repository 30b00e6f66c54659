package io.raftqueue.internal.http.json;

import io.raftqueue.ErrorCause;
import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;

/** Errors as {@code application/problem+json} (RFC 9457). */
public enum ProblemJson implements ErrorFormat {
    FORMAT;

    @Override
    public Response format(Problem.Details error, Response bare) {
        Problem problem = error.problem();
        String body = JsonText.object(json -> {
            json.writeStringField("type", problem.type());
            json.writeStringField("title", problem.title());
            json.writeNumberField("status", bare.status());
            json.writeStringField("detail", error.detail());
            json.writeStringField("code", error.code());
            ErrorCause cause = error.cause();
            if (cause != null) {
                JsonText.writeIfPresent(json, "queue", cause.queue());
                JsonText.writeIfPresent(json, "tenant", cause.tenant());
            }
        });
        return bare.withBody("application/problem+json", body + "\n");
    }
}
