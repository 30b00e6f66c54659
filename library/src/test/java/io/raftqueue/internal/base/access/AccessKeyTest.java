package io.raftqueue.internal.base.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class AccessKeyTest {
    private static final String TOKEN = "rq_" + "A".repeat(43);
    private static final String KEY =
            "RQ6B0C0192A0A2204F7E5C2809CDED5A77BEF0659C16F5E760963272065649DA6B11E514442555A123";
    private static final String LINE = "shop sha256:" + Token.hash(TOKEN) + " send\n";

    private static AccessList list(String text) {
        return AccessList.parse(text.getBytes(StandardCharsets.UTF_8));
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
