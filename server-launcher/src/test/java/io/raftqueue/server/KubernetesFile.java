package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.Yaml;

/** The objects of a Kubernetes manifest in {@code dist}. */
public record KubernetesFile(List<JsonNode> objects) {
    public static KubernetesFile read(String name) throws IOException {
        List<JsonNode> objects = new ArrayList<>();
        for (Object object : new Yaml().loadAll(DistFiles.file(name))) {
            objects.add(new ObjectMapper().valueToTree(object));
        }
        return new KubernetesFile(objects);
    }

    public JsonNode object(String kind, String name) {
        return objects.stream()
                .filter(object -> object.path("kind").asText().equals(kind)
                        && object.path("metadata").path("name").asText().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no " + kind + " " + name));
    }
}
