package io.raftqueue.internal.base.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.replica.LoggedLines;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class AccessFileTest {
    private static final String HASH = "sha256:" + Token.hash("rq_shop");
    private static final String TOKEN = "rq_" + "A".repeat(43);
    private static final String KEY =
            "RQ6B0C0192A0A2204F7E5C2809CDED5A77BEF0659C16F5E760963272065649DA6B11E514442555A123";
    private static final String LINE = "shop sha256:" + Token.hash(TOKEN) + " send\n";

    @TempDir
    Path directory;

    private static AccessList list(String text) {
        return AccessList.parse(text.getBytes(StandardCharsets.UTF_8));
    }

    private static Client client(AccessList list, String token) {
        return Objects.requireNonNull(list.client(token), "no client has this token");
    }

    @Test
    void aTokenHasTheHashThatSha256sumPrints() {
        assertThat(Token.hash("rq_shop")).isEqualTo("b8ab253b63604f3130c0e2e577a4a90819e014b44ddb76dfd269dc8fd3caad18");
        assertThat(Token.create()).matches("rq_[A-Za-z0-9_-]{43}").isNotEqualTo(Token.create());
    }

    @Test
    void clientIsLimitedToItsRolesAndQueues() {
        Client client = client(list("shop " + HASH + " send,receive orders*,mails"), "rq_shop");
        assertThat(client.name()).isEqualTo("shop");
        assertThat(client.may(ClientRole.SEND, "orders-2")).isTrue();
        assertThat(client.may(ClientRole.RECEIVE, "mails")).isTrue();
        assertThat(client.may(ClientRole.SEND, "mails2")).isFalse();
        assertThat(client.may(ClientRole.BROWSE, "orders")).isFalse();
        assertThat(client.maySomewhere(ClientRole.SEND)).isTrue();
        assertThat(client.mayEverywhere(ClientRole.SEND)).isFalse();
    }

    @Test
    void adminHasAllRolesOnItsQueues() {
        Client everywhere = client(list("ops " + HASH + " admin"), "rq_shop");
        Client orders = client(list("ops " + HASH + " admin orders"), "rq_shop");
        for (ClientRole role : ClientRole.values()) {
            assertThat(everywhere.mayEverywhere(role)).isTrue();
            assertThat(orders.may(role, "orders")).isTrue();
            assertThat(orders.may(role, "mails") || orders.mayEverywhere(role)).isFalse();
        }
    }

    @Test
    void oneTokenMayHaveSeveralLinesAndOneNameSeveralTokens() {
        AccessList list = list("shop " + HASH + " send mails\nshop " + HASH + " receive orders rate=60/m\nshop sha256:"
                + Token.hash("rq_new") + " send");
        Client client = client(list, "rq_shop");
        assertThat(client.may(ClientRole.SEND, "mails") && client.may(ClientRole.RECEIVE, "orders"))
                .isTrue();
        assertThat(client.may(ClientRole.SEND, "orders")).isFalse();
        assertThat(client(list, "rq_new").perMinute())
                .isEqualTo(client.perMinute())
                .isEqualTo(60);
        assertThat(client.allowed()).isEqualTo("send mails; receive orders");
        assertThat(list.client("rq_other")).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "*, anything, true",
        "a*c, abc, true",
        "a*c, ac, true",
        "a*c, abd, false",
        "*a*a*, banana, true",
        "*a*a*, bandit, false",
        "orders, orders, true",
        "orders, orders2, false",
        "o**, o, true"
    })
    void starMatchesAnyCharacters(String pattern, String queue, boolean matches) {
        Client client = client(list("shop " + HASH + " send " + pattern), "rq_shop");
        assertThat(client.may(ClientRole.SEND, queue)).isEqualTo(matches);
    }

    @Test
    void toleratesBomWhitespaceAndCase() {
        AccessList plain = list("shop " + HASH + " send,receive\nnode04 refused\n");
        AccessList edited = list("\ufeff# clients\r\n\r\n  node04\tREFUSED  # lost in May\r\nshop\u00a0\t"
                + HASH.toUpperCase(java.util.Locale.ROOT) + " Receive , send *");
        assertThat(edited.digest()).isEqualTo(plain.digest()).matches("[0-9a-f]{12}");
        assertThat(client(edited, "rq_shop").may(ClientRole.RECEIVE, "orders")).isTrue();
        assertThat(edited.refuses("node04")).isTrue();
        assertThat(edited.refuses("node05")).isFalse();
        assertThat(list("shop " + HASH + " send").digest()).isNotEqualTo(plain.digest());
    }

    @Test
    void refusedClientLosesItsTokens() {
        assertThat(list("shop " + HASH + " send\nshop refused").client("rq_shop"))
                .isNull();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "shop | there is only a name",
                "sh/op HASH send | name \"sh/op\" is not usable",
                "shop send | the second word is not a hash",
                "shop sha256:12 send | sha256: is followed by 2 characters",
                "shop rq_shop send | printf %s TOKEN",
                "shop HASH | add send, receive, browse or admin",
                "shop HASH recieve | role \"recieve\" is unknown: the roles are send, receive, browse, admin",
                "shop HASH send, | role \"\" is unknown",
                "shop HASH send or/ders | queue \"or/ders\" is malformed",
                "shop HASH send orders mails | separate queues with commas",
                "shop HASH send receive orders | separate roles with commas, as in send,receive",
                "shop HASH send rate=fast | such as 100/s",
                "shop HASH send rate=0/s | such as 100/s",
                "mail HASH send | client mail has the token of client shop",
            })
    void invalidLineIsReportedWithCauseAndRemedy(String line, String expected) {
        String first = line.startsWith("mail") ? "shop " + HASH + " send\n" : "# clients\n";
        assertThatIllegalArgumentException()
                .isThrownBy(() -> list(first + line.replace("HASH", HASH)))
                .withMessageStartingWith("line 2: ")
                .withMessageContaining(expected.replace("HASH", HASH))
                .withMessageNotContaining("rq_shop");
    }

    /** Errors are logged, and a hash, or most of one, unmasks the token in an access key. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "shop TOKEN send",
                "HASH send",
                "shop=TOKEN send",
                "shop HASH HASH",
                "shop HASH send HASH",
                "shop HASH send mails HASH",
                "shop HASH send mails TOKEN"
            })
    void errorsQuoteNeitherHashesNorTokens(String line) {
        String token = Token.create();
        String hash = Token.hash(token);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> list(line.replace("HASH", "sha256:" + hash).replace("TOKEN", token)))
                .withMessageNotContaining(hash.substring(0, 16))
                .withMessageNotContaining(token.substring(0, 16))
                .withNoCause();
    }

    @ParameterizedTest
    @CsvSource({"UTF-16LE, \ufeff", "UTF-16BE, \ufeff", "UTF-16LE, ''", "ISO-8859-1, ''"})
    void otherEncodingsAreReadAndAppendedTo(String encoding, String bom) throws IOException {
        Path file = directory.resolve("access.txt");
        Files.write(file, (bom + "# Käufer\r\nshop " + HASH + " send").getBytes(Charset.forName(encoding)));

        String token = AccessFile.addToken(file, "ops", List.of("admin"));

        assertThat(AccessFile.read(file).client("rq_shop")).isNotNull();
        assertThat(AccessFile.read(file).client(token)).isNotNull();
    }

    @Test
    void undecodableTextIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AccessList.parse(new byte[] {-1, -2, 's'}))
                .withMessageContaining("UTF-16");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AccessList.parse("Köln refused".getBytes(StandardCharsets.ISO_8859_1)))
                .withMessage("line 1: it is not UTF-8: save it as UTF-8");
    }

    @Test
    void refusalIgnoresCaseUnlessItNamesAClient() {
        assertThat(list("Node04 refused").refuses("node04")).isTrue();
        assertThat(list("shop " + HASH + " send\nShop refused").client("rq_shop"))
                .isNull();
        String both = "shop " + HASH + " send\nShop sha256:" + Token.hash("rq_other") + " send\nShop refused";
        assertThat(list(both).client("rq_shop")).isNotNull();
        assertThat(list(both).client("rq_other")).isNull();
    }

    @Test
    void addingTokenPreservesContents() throws IOException {
        Path file = directory.resolve("access.txt");
        String first = AccessFile.addToken(file, "shop", List.of("send", "orders*", "rate=10/s"));
        assertThat(file).hasContent("shop sha256:" + Token.hash(first) + " send orders* rate=10/s\n");
        Files.writeString(file, "# by hand, without a line end\r\nnode04 refused");
        String second = AccessFile.addToken(file, "ops", List.of("admin"));
        assertThat(file)
                .hasContent("# by hand, without a line end\r\nnode04 refused\nops sha256:" + Token.hash(second)
                        + " admin\n");
        assertThat(client(AccessFile.read(file), second).name()).isEqualTo("ops");
    }

    @Test
    void invalidTokenCommandChangesNothing() throws IOException {
        Path file = directory.resolve("access.txt");
        assertThatThrownBy(() -> AccessFile.addToken(file, "shop", List.of("sned")))
                .hasMessageContaining("role \"sned\" is unknown");
        assertThat(file).doesNotExist();
        Files.writeString(file, "shop refused\nbad\n");
        assertThatThrownBy(() -> AccessFile.addToken(file, "shop", List.of("send")))
                .hasMessageContaining("access.txt, line 2: there is only a name");
        Files.writeString(file, "shop refused\n");
        assertThatThrownBy(() -> AccessFile.addToken(file, "shop", List.of("send")))
                .hasMessageContaining("remove the line");
        assertThat(file).hasContent("shop refused\n");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void reloadAppliesOnlyStableValidContents() throws IOException {
        Path file = directory.resolve("access.txt");
        Files.writeString(file, "shop " + HASH + " send\n");
        var current = new CurrentAccess(file);
        assertThat(current.reload()).isFalse();

        Files.writeString(file, "");
        assertThat(current.reload()).isFalse();
        assertThat(current.list().client("rq_shop")).isNotNull();
        Files.writeString(file, "shop " + HASH + " send\nnode04 refused\n");
        assertThat(current.reload()).isFalse();
        assertThat(current.reload()).isTrue();
        assertThat(current.refuses("node04")).isTrue();

        Files.writeString(file, "shop\n");
        assertThat(current.reload()).isFalse();
        assertThat(current.reload()).isFalse();
        Files.delete(file);
        assertThat(current.reload()).isFalse();
        assertThat(current.list().client("rq_shop")).isNotNull();

        for (String blank : List.of("", "\n")) { // as after a copy on a full disk, or a script with an empty variable
            Files.writeString(file, blank);
            assertThat(current.reload()).isFalse();
            assertThat(current.reload()).isFalse();
            assertThat(current.list().client("rq_shop")).isNotNull();
        }
        Files.delete(file);

        Path swapped = directory.resolve("swapped.txt");
        Files.writeString(swapped, "# nobody\n");
        Files.createSymbolicLink(file, swapped);
        assertThat(current.reload()).isFalse();
        assertThat(current.reload()).isTrue();
        assertThat(current.list().client("rq_shop")).isNull();
    }

    @Test
    void anAuditLineHasNoToken() {
        assertThat(Audit.escaped("DELETE /queues/a?token=" + Token.create() + "&id=1"))
                .isEqualTo("DELETE /queues/a?token=rq_...&id=1");
    }

    @Test
    void anAuditLineStaysOneLine() {
        assertThat(Audit.escaped("a\nops from 10.0.0.1: \u00e4\\")).isEqualTo("a\\u000aops from 10.0.0.1: \\u00e4\\\\");
    }

    /** The line keeps its meaning, because a queue may have the name of a role. */
    @Test
    void aRoleInThePlaceOfQueuesIsReportedAtEveryLoad() throws IOException {
        Path file = Files.writeString(directory.resolve("access.txt"), "# shop\nshop " + HASH + " send receive");

        try (var log = new LoggedLines(CurrentAccess.class)) {
            var access = new CurrentAccess(file);
            assertThat(log.drain())
                    .singleElement()
                    .asString()
                    .contains("WARN", "line 2: \"receive\" is read as a queue", "as in send,receive");
            assertThat(client(access.list(), "rq_shop").may(ClientRole.SEND, "receive"))
                    .isTrue();

            Files.writeString(file, "shop " + HASH + " send Receive,browse\nshop " + HASH + " send admin,admin");
            assertThat(List.of(access.reload(), access.reload())).containsExactly(false, true);
            assertThat(log.drain()).singleElement().asString().contains("line 1: \"Receive\"");
        }
    }

    @Test
    void keyOfATokenNeverChanges() {
        assertThat(AccessKey.of(TOKEN)).isEqualTo(KEY);
        assertThat(list(LINE).tokenOf(KEY)).isEqualTo(TOKEN);
    }

    @Test
    void changedOrTruncatedKeyIsUnknown() {
        AccessList list = list(LINE);
        for (int i = 0; i < KEY.length(); i++) {
            assertThat(list.tokenOf(KEY.substring(0, i))).isNull();
            for (char other : new char[] {KEY.charAt(i) == '0' ? '1' : '0', 'x'}) {
                assertThat(list.tokenOf(KEY.substring(0, i) + other + KEY.substring(i + 1)))
                        .isNull();
            }
        }
    }

    @Test
    void refusedClientHasNoKey() {
        assertThat(list(LINE + "shop refused\n").tokenOf(KEY)).isNull();
    }

    @Test
    void auditLogOmitsKeys() {
        assertThat(Audit.escaped("POST /?X-Amz-Credential=" + KEY + "/x")).isEqualTo("POST /?X-Amz-Credential=RQ.../x");
    }
}
