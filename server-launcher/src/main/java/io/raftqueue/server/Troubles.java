package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the problems that the nodes of a cluster report: each node knows its own disk and certificate, and its view
 * of the others. Only a mix of releases is detected here.
 */
final class Troubles {
    private Troubles() {}

    /** Returns the problems, starting with those that make requests fail or block. */
    static Set<String> of(ClusterView now) {
        Set<String> grave = new LinkedHashSet<>(); // a set, because most problems are reported by several nodes
        Set<String> others = new LinkedHashSet<>();
        var byRelease = new TreeMap<String, List<String>>();
        boolean told = false;
        for (var each : now.nodes().entrySet()) {
            ClusterView.Node node = each.getValue();
            byRelease
                    .computeIfAbsent(node.release(), release -> new ArrayList<>())
                    .add(each.getKey());
            for (JsonNode trouble : node.troubles()) {
                String text = trouble.path("what").asText() + ". "
                        + trouble.path("cure").asText();
                (trouble.path("grave").asBoolean() ? grave : others).add(text);
            }
            if (node.troubles().isArray()) {
                told = true;
            } else if (node.notReady() != null) {
                grave.add(StatusCommand.notServing(each.getKey(), node.notReady()));
            }
        }
        if (!told) {
            grave.addAll(StatusCommand.findings(now.stats(), now.members()));
            others.add("The nodes' release does not report disk and queue problems. Check their metrics, or upgrade.");
        }
        if (byRelease.size() > 1) {
            var each = new ArrayList<String>();
            byRelease.forEach((release, ids) -> each.add(String.join(", ", ids) + " " + release));
            others.add("The nodes run different releases: " + String.join("; ", each) + ". Finish the upgrade.");
        }
        grave.addAll(others);
        return grave;
    }
}
