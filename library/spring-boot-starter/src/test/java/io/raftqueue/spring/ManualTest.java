package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueSettings;
import io.raftqueue.pages.Page;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual lists exactly the properties and attributes that exist. */
class ManualTest {
    private static Page manual(String name) throws IOException {
        return Page.of("library/docs/" + name);
    }

    private static List<String> components(Class<?> record) {
        return Stream.of(record.getRecordComponents())
                .map(RecordComponent::getName)
                .toList();
    }

    @Test
    void thePropertyTableMatchesTheMetadata() throws IOException {
        Map<String, String> metadata = new TreeMap<>();
        ConfigurationMetadata.properties().forEach((name, property) -> {
            assertThat(property.path("description").asText()).as(name).isNotEmpty();
            metadata.put(name, property.path("defaultValue").asText());
        });
        Map<String, String> table = new TreeMap<>();
        for (List<String> row : manual("spring-properties.md").tables("## Properties")) {
            Page.code(row.get(0)).forEach(name -> table.put(name, row.get(1).replace("`", "")));
        }
        Page.olderNames().forEach(metadata::remove);
        assertThat(table).isNotEmpty().isEqualTo(metadata);
    }

    @Test
    void theRecordOfAQueueHasTheSettingsOfTheLibrarysRecord() {
        assertThat(components(RaftQueueProperties.Queue.class))
                .containsExactlyInAnyOrderElementsOf(components(QueueSettings.class));
    }

    @ParameterizedTest
    @CsvSource({
        "io.raftqueue.spring.QueueListener, spring-boot.md, ## Listeners",
        "io.raftqueue.spring.QueueScheduled, spring-jobs.md, ## Attributes"
    })
    void everyAttributeIsDocumented(Class<?> annotation, String page, String heading) throws IOException {
        assertThat(manual(page).tables(heading).stream().flatMap(row -> Page.code(row.get(0)).stream()))
                .containsAll(Stream.of(annotation.getDeclaredMethods())
                        .map(Method::getName)
                        .toList());
    }
}
