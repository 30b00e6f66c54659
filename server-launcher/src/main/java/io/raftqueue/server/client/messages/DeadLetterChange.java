package io.raftqueue.server.client.messages;

import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Requeues or deletes a selection of a queue's dead letters. */
public record DeadLetterChange(ServerOptions server, Confirmation question, String queue) {
    /** Keeps a URL within the limits of common proxies. */
    private static final int IDS_PER_REQUEST = 200;

    /** Returns the exit code. */
    int byError(@Nullable String requeue, @Nullable String delete) throws InterruptedException {
        checkExclusive(requeue != null, delete != null);
        String error = String.valueOf(delete != null ? delete : requeue);
        String query = "error=" + ClusterClient.encoded(error);
        String holder = MovedOption.changeableHolder(server.connect(), queue, server.output());
        if (requeue != null && Redrives.connect(server, queue).areSupported()) {
            return redrive(List.of(holder == null ? query + "&moved=false" : query));
        } else if (requeue != null && holder != null) {
            server.output()
                    .note("the dead-letter queue of " + queue + " is left out until all nodes run release 0.4.0");
        }
        return holder == null || requeue != null
                ? run(delete != null, "the dead letters with error " + error, List.of(query))
                : run(
                        delete != null,
                        "the dead letters with error " + error + ", also those moved to " + holder + ",",
                        List.of(query, query + "&" + MovedOption.PARAMETER));
    }

    /** Requeues one or all of the dead letters in the dead-letter queue. Returns the exit code. */
    public int requeueMoved(@Nullable Long id) throws InterruptedException {
        return redrive(List.of((id == null ? "all=true" : "ids=" + id) + "&" + MovedOption.PARAMETER));
    }

    /** Returns the exit code. */
    int byIds(List<Long> requeue, List<Long> delete, boolean moved) throws InterruptedException {
        checkExclusive(!requeue.isEmpty(), !delete.isEmpty());
        List<Long> ids = (delete.isEmpty() ? requeue : delete).stream().sorted().toList();
        var queries = new ArrayList<String>();
        for (int from = 0; from < ids.size(); from += IDS_PER_REQUEST) {
            queries.add(ids.subList(from, Math.min(ids.size(), from + IDS_PER_REQUEST)).stream()
                    .map(String::valueOf)
                    .collect(Collectors.joining(",", "ids=", moved ? "&" + MovedOption.PARAMETER : "")));
        }
        return moved && delete.isEmpty()
                ? redrive(queries)
                : run(!delete.isEmpty(), ids.size() + " dead letters", queries);
    }

    private static void checkExclusive(boolean requeue, boolean delete) {
        if (requeue && delete) {
            throw CommandFailure.usage("specify either --requeue or --delete");
        }
    }

    private int redrive(List<String> queries) throws InterruptedException {
        Redrives redrives = Redrives.connect(server, queue);
        long count = 0;
        for (String query : queries) {
            count += redrives.follow(redrives.start(query)).path("redriven").asLong();
        }
        return report("requeued", count);
    }

    private int run(boolean delete, String selection, List<String> queries) throws InterruptedException {
        String path = ClusterClient.queue(queue) + "/dead-letters:" + (delete ? "delete" : "requeue") + "?";
        String verb = delete ? "deleted" : "requeued";
        if (delete) {
            question.confirm("delete " + selection + " from " + queue + "?");
        }
        ClusterClient client = server.connect().skipUnresponsive();
        long count = 0;
        for (String query : queries) {
            var scan = new Scan(client, path + query);
            try {
                while (scan.hasNext()) {
                    count += scan.post().path(verb).asLong();
                }
            } catch (CommandFailure e) {
                throw count == 0
                        ? e
                        : CommandFailure.runtime("at least " + count + " dead letters were " + verb
                                + "; repeat the command for the rest: " + CommandFailure.oneLine(e));
            } finally {
                scan.clearProgress();
            }
        }
        return report(verb, count);
    }

    private int report(String verb, long count) {
        server.output().printResult("{\"" + verb + "\":" + count + "}", count + " dead letters " + verb);
        return count == 0 ? CommandFailure.NOT_FOUND : 0;
    }
}
