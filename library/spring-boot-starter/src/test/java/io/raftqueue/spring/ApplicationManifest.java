package io.raftqueue.spring;

import io.raftqueue.pages.Page;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.core.io.FileSystemResource;

/** What a shipped Kubernetes manifest gives the pods of an application, with their files in a directory and a free Raft port. */
final class ApplicationManifest {
    /** The fields of all objects by their paths. */
    private final Properties fields;

    private final Path directory;
    private final int port;

    /** Reads the manifest, and writes the files of its certificate as cert-manager would. */
    ApplicationManifest(String name, Path directory, int port) throws IOException {
        var yaml = new YamlPropertiesFactoryBean();
        yaml.setResources(new FileSystemResource(Page.ROOT.resolve("server-launcher/dist/" + name)));
        this.fields = Objects.requireNonNull(yaml.getObject());
        this.directory = directory;
        this.port = port;

        List<String> parts = List.of(new TestAuthority("app-ca")
                .issue(fields.getProperty("spec.uris[0]"))
                .pem()
                .split("(?=-----BEGIN)", -1));
        Files.writeString(directory.resolve("tls.key"), parts.get(0));
        Files.writeString(directory.resolve("tls.crt"), parts.get(1));
        Files.writeString(directory.resolve("ca.crt"), parts.get(2));
    }

    /** Returns the environment of a pod. The pods share a machine, so "every interface" becomes the pod's address. */
    Map<String, String> variables(String pod, String address) {
        Map<String, String> podFields = Map.of("metadata.name", pod, "status.podIP", address);
        Map<String, String> variables = new LinkedHashMap<>();
        for (int i = 0; !variable(i, "name").isEmpty(); i++) {
            String value = podFields.getOrDefault(variable(i, "valueFrom.fieldRef.fieldPath"), variable(i, "value"));
            for (var earlier : variables.entrySet()) {
                value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
            }
            variables.put(
                    variable(i, "name"),
                    value.replaceFirst("^:", address + ":")
                            .replace(":3001", ":" + port)
                            .replace("/data/", directory.resolve(pod) + "/")
                            .replace("/tls/", directory + "/"));
        }
        return variables;
    }

    private String variable(int index, String field) {
        return fields.getProperty("spec.template.spec.containers[0].env[" + index + "]." + field, "");
    }
}
