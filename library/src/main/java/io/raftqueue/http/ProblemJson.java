package io.raftqueue.http;

/** Errors as {@code application/problem+json} (RFC 9457). */
enum ProblemJson implements ErrorFormat {
    FORMAT;

    @Override
    public Answer format(Problem.Details error, Answer bare) {
        Problem problem = error.problem();
        return bare.withBody(
                "application/problem+json",
                "{\"type\":" + Json.quote(problem.type()) + ",\"title\":" + Json.quote(problem.title()) + ",\"status\":"
                        + bare.status() + ",\"detail\":" + Json.quote(error.detail()) + "}\n");
    }
}
