package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/** Reads the deployment files in {@code dist}. */
public final class DistFiles {
    private DistFiles() {}

    public static String file(String name) throws IOException {
        return Files.readString(Path.of("dist", name));
    }

    public static JsonNode compose() throws IOException {
        return new ObjectMapper().valueToTree(new Yaml().load(file("compose.yaml")));
    }

    /** Returns the project's version. */
    public static String version() throws IOException {
        Matcher version = Pattern.compile("<version>(.+)</version>").matcher(Files.readString(Path.of("pom.xml")));
        assertThat(version.find()).isTrue();
        return version.group(1);
    }

    /** Returns the environment variables that the image sets for every container. */
    public static Map<String, String> imageVariables() throws IOException {
        return variables(file("Dockerfile"), "(?m)^(?:ENV)? +(RAFTQUEUE_[A-Z_]+)=(\\S+)");
    }

    /** Returns the JVM flags that the image uses for every container. */
    public static List<String> imageJvmFlags() throws IOException {
        Matcher line = Pattern.compile("(?m)^ENTRYPOINT \\[\"java\", (.+), \"-jar\", \"/opt/queue.jar\"]$")
                .matcher(file("Dockerfile"));
        assertThat(line.find()).isTrue();
        return List.of(line.group(1)
                .replace("\"", "")
                .replace("@/opt/", "@" + Path.of("dist").toAbsolutePath() + "/")
                .split(", "));
    }

    static Map<String, String> variables(String text, String pattern) {
        var variables = new HashMap<String, String>();
        Pattern.compile(pattern)
                .matcher(text)
                .results()
                .forEach(found -> variables.put(found.group(1), found.group(2)));
        return variables;
    }
}
