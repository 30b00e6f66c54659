package io.raftqueue.internal.remote.server;

import io.raftqueue.internal.command.Result;
import java.util.concurrent.CompletableFuture;

/**
 * A command that a node has submitted for a client.
 *
 * @param submittedAt a time from before it was submitted
 */
record Submission(CompletableFuture<Result> result, long submittedAt) {}
