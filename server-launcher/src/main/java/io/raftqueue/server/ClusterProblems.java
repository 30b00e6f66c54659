package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the problems that the nodes of a cluster report: each node knows its own disk and certificate, and its view
 * of the others. Only a mix of releases is detected here.
 */
final class ClusterProblems {
    /** Every node reports these, each with slightly different figures. */
    private static final Set<String> SHARED_LIMITS = Set.of("heap-short", "disk-short", "queues-short");

    private ClusterProblems() {}

    /** Returns a problem and its remedy as one line. It may quote a group or an error, which anyone can write. */
    static String describe(JsonNode problem) {
        return Output.escapeControls(
                problem.path("what").asText() + ". " + problem.path("cure").asText());
    }

    /** Returns the problems, starting with those that make requests fail or block. */
    static Set<String> of(ClusterView view) {
        Set<String> critical = new LinkedHashSet<>(); // a set, because most problems are reported by several nodes
        Set<String> others = new LinkedHashSet<>();
        var byRelease = new TreeMap<String, List<String>>();
        boolean reported = false;
        var shared = new TreeMap<String, JsonNode>();
        for (var entry : view.nodes().entrySet()) {
            ClusterView.Node node = entry.getValue();
            byRelease
                    .computeIfAbsent(node.release(), release -> new ArrayList<>())
                    .add(entry.getKey());
            for (JsonNode problem : node.problems()) {
                String kind = problem.path("kind").asText();
                if (SHARED_LIMITS.contains(kind)) {
                    shared.merge(
                            kind, problem, (first, next) -> first.path("grave").asBoolean() ? first : next);
                } else {
                    (problem.path("grave").asBoolean() ? critical : others).add(describe(problem));
                }
            }
            if (node.problems().isArray()) {
                reported = true;
            } else if (node.notReady() != null) {
                critical.add(StatusCommand.notServing(entry.getKey(), node.notReady()));
            }
        }
        shared.values()
                .forEach(problem -> (problem.path("grave").asBoolean() ? critical : others).add(describe(problem)));
        if (!reported) {
            critical.addAll(StatusCommand.problems(view.stats(), view.members()));
            others.add("The nodes' release does not report disk and queue problems. Check their metrics, or upgrade.");
        }
        if (byRelease.size() > 1) {
            var entry = new ArrayList<String>();
            byRelease.forEach((release, ids) -> entry.add(String.join(", ", ids) + " " + release));
            others.add("The nodes run different releases: " + String.join("; ", entry) + ". Finish the upgrade.");
        }
        critical.addAll(others);
        return critical;
    }
}
