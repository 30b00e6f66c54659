package io.raftqueue.internal.client.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class ServerAddressesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "localhost:3000 | http://localhost:3000 | localhost:3000",
                "http://queue.example | http://queue.example | queue.example:80",
                "https://queue.example | https://queue.example | queue.example:443",
                "https://queue.example:443/ | https://queue.example | queue.example:443",
                "https://queue.example:80 | https://queue.example:80 | queue.example:80",
                "HTTPS://Queue_1:3000// | https://Queue_1:3000 | Queue_1:3000",
                "https://host/Queue/ | https://host/Queue | host:443/Queue",
                "host:3000//a/b:c | http://host:3000/a/b:c | host:3000/a/b:c",
                "http://host/a%20b/ü | http://host/a%20b/%C3%BC | host:80/a%20b/%C3%BC",
                "https://[::1] | https://[::1] | [::1]:443",
                "[fe80::1%eth0]:3000/q | http://[fe80::1%eth0]:3000/q | [fe80::1%eth0]:3000/q"
            })
    void addressIsNormalized(String text, String url, String description) {
        ServerAddresses parsed = ServerAddresses.parse(List.of(text));

        assertThat(urls(parsed)).isEqualTo(url);
        assertThat(parsed.all()).singleElement().hasToString(description);
        assertThat(ServerAddresses.parse(List.of(url))).isEqualTo(parsed);
        assertThat(ServerAddresses.parseOption("--server", text, false)).isEqualTo(parsed);
    }

    @Test
    void listsAreSplitAndDeduplicated() {
        assertThat(urls(ServerAddresses.parse(List.of(" a:1, http://b/q;a:1\n", "c:3,"))))
                .isEqualTo("http://a:1,http://b/q,http://c:3");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "localhost | it has no port",
                "https://me:secret@host | set a token",
                "https://me:secret,1@host:3000 | set a token",
                "https://host/?token=secret | remove the ?",
                "https://host:3000#secret | remove the ? or #",
                "amqp://host:5672 | neither http:// nor https://",
                "https:// | it has no host",
                "https://host: | it is not host:port",
                "https://host:70000 | 1 to 65535",
                "http://::1 | goes in brackets",
                "http://host/100% | percent-encode",
                "https://a,http://b | the same scheme",
                ", | there is no server address"
            })
    void malformedAddressIsRejectedWithoutItsSecrets(String text, String remedy) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ServerAddresses.parse(List.of(text)))
                .withMessageContaining(remedy)
                .withMessageNotContaining("secret");
    }

    @Test
    void optionUsesHttpsForAllAddressesIfAnythingAsksForIt() {
        assertThat(urls(ServerAddresses.parseOption("--server", "a:1,https://b", false)))
                .isEqualTo("https://a:1,https://b");
        assertThat(urls(ServerAddresses.parseOption("--server", "a:1,http://b:2", true)))
                .isEqualTo("https://a:1,https://b:2");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ServerAddresses.parseOption("--server", "a:1,b", false))
                .withMessageStartingWith("address --server=b is malformed: it has no port");
    }

    private static String urls(ServerAddresses addresses) {
        return String.join(",", addresses.all().stream().map(ServerAddress::url).toList());
    }
}
