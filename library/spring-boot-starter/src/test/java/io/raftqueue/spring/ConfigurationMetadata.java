package io.raftqueue.spring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Reads the metadata that the build generates for IDEs. */
final class ConfigurationMetadata {
    private ConfigurationMetadata() {}

    /** Returns the starter's properties by name. */
    static SortedMap<String, JsonNode> properties() throws IOException {
        SortedMap<String, JsonNode> properties = new TreeMap<>();
        for (Resource metadata : new PathMatchingResourcePatternResolver()
                .getResources("classpath*:META-INF/spring-configuration-metadata.json")) {
            for (JsonNode property : new ObjectMapper()
                    .readTree(metadata.getContentAsByteArray())
                    .path("properties")) {
                String name = property.path("name").asText();
                if (name.contains("raftqueue")) {
                    properties.put(name, property);
                }
            }
        }
        return properties;
    }
}
