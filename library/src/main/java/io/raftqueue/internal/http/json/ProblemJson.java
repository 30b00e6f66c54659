package io.raftqueue.internal.http.json;

import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;

/** Errors as {@code application/problem+json} (RFC 9457). */
public enum ProblemJson implements ErrorFormat {
    FORMAT;

    @Override
    public Response format(Problem.Details error, Response bare) {
        Problem problem = error.problem();
        return bare.withBody(
                "application/problem+json",
                "{\"type\":" + Json.quote(problem.type()) + ",\"title\":" + Json.quote(problem.title()) + ",\"status\":"
                        + bare.status() + ",\"detail\":" + Json.quote(error.detail()) + "}\n");
    }
}
