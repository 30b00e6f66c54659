package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.TestAuthority;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which member identities the names in a certificate grant. */
@Tag("deterministic")
class MemberTrustTest {
    private static final TestAuthority SHOP = new TestAuthority("shop");

    private static X509Certificate naming(String names) {
        return SHOP.issue(names.split(" ")).certificate();
    }

    private static String idsFor(String localNames, String id, String peerNames) throws CertificateException {
        MemberTrust trust = new MemberTrust(null, naming(localNames), id);
        return MemberTrust.text(trust.verifyMember(new X509Certificate[] {naming(peerNames)}, true));
    }

    @ParameterizedTest
    @CsvSource({
        "urn:raftqueue:shop:node01, urn:raftqueue:shop:node02 node02.example, urn:raftqueue:shop:node02",
        "urn:raftqueue:shop:node01 node01.test, urn:raftqueue:shop:node02 urn:raftqueue:test:node02, urn:raftqueue:shop:node02",
        "node01.queue.internal localhost, node02.queue.internal, node02.queue.internal",
        "Node01.Queue.internal, node02.queue.INTERNAL, node02.queue.internal",
        "*.queue.internal, *.queue.internal, *.queue.internal",
        "urn:raftqueue:shop:node01, urn:raftqueue:shop:*, urn:raftqueue:shop:*",
        "urn:raftqueue:shop:*, urn:raftqueue:shop:node02, urn:raftqueue:shop:node02"
    })
    void namesOfSameClusterAreAccepted(String localNames, String peerNames, String ids) throws CertificateException {
        assertThat(idsFor(localNames, "node01", peerNames)).isEqualTo(ids);
    }

    @ParameterizedTest
    @CsvSource({
        "urn:raftqueue:shop:node01, urn:raftqueue:test:node01",
        "urn:raftqueue:shop:node01, node02.shop",
        "node01.queue.internal, node02.internal",
        "node01.queue.internal, urn:raftqueue:queue.internal:node02",
        "node01.queue.internal web.internal, mail.internal",
        "urn:raftqueue:shop:node01, localhost",
        "urn:raftqueue:shop:*, urn:raftqueue:test:*",
        "urn:raftqueue:shop:*, urn:raftqueue:*:*",
        "urn:raftqueue:shop:* *.app-nodes, web.app-nodes"
    })
    void namesOfOtherClustersAreRejected(String localNames, String peerNames) {
        assertThatThrownBy(() -> idsFor(localNames, "node01", peerNames))
                .hasMessageContaining("use certificates that name this cluster");
    }

    @ParameterizedTest
    @CsvSource({"urn:raftqueue:shop:node02", "urn:raftqueue:shop:node*", "node02.queue.internal", "localhost"})
    void certificateMustNameThisNode(String localNames) {
        assertThatThrownBy(() -> new MemberTrust(null, naming(localNames), "node01"))
                .hasMessageContaining("and this node is node01: give each node a certificate of its own, with the URI"
                        + " urn:raftqueue:CLUSTER:node01");
    }

    @Test
    void anIdMayHaveCharactersThatUrisEscape() throws CertificateException {
        assertThat(MemberName.of(naming("urn:raftqueue:shop:k%C3%B6ln+1"))
                        .get(0)
                        .matches("köln+1"))
                .isTrue();
    }
}
