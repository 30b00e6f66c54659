package io.raftqueue.internal.http.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class JsonTextTest {
    @Test
    void everyCharacterIsEscapedAsOnTheHotPath() {
        String all =
                IntStream.rangeClosed(0, 0xffff).mapToObj(c -> (char) c + " ").collect(Collectors.joining());
        for (String text : List.of(all, "\ud83d\ude00", "\ude00\ud83d", "\ud83d\ud83d\ude00", "")) {
            assertThat(JsonText.object(json -> json.writeStringField(text, text)))
                    .isEqualTo("{" + Json.quote(text) + ":" + Json.quote(text) + "}");
        }
    }
}
