package io.raftqueue.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.VoterStatus;
import io.raftqueue.jmx.NodeBeans;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.util.List;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

/** Where operators see the problems of the membership. */
class MembershipAlertsTest {
    @Test
    void theOverviewAndActiveProblemsShowThemButJmxAlertsRemainsAboutSharedLimits() throws Exception {
        var problem = new VoterStatus.Problem("two-clusters", "There are two", "Stop one.");
        try (MemberNode node = MemberNode.withBackend(
                        SingleNodeFixture.options(1_000), Clock.SYSTEM, options -> new InMemoryReplica(options) {
                            @Override
                            public VoterStatus voterStatus() {
                                return new VoterStatus(3, List.of(), List.of(), List.of(problem));
                            }
                        });
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start();
                var overview = URI.create("http://" + http.address() + "/overview")
                        .toURL()
                        .openStream()) {
            assertThat(new String(overview.readAllBytes(), UTF_8))
                    .contains("two-clusters", "There are two", "Stop one.");

            node.whenClosed(NodeBeans.register(node)::close);
            var server = ManagementFactory.getPlatformMBeanServer();
            assertThat(server.queryNames(new ObjectName("io.raftqueue:type=Node,*"), null))
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat((String) server.getAttribute(name, "Alerts"))
                            .doesNotContain("There are two"))
                    .anySatisfy(name -> assertThat((String) server.getAttribute(name, "ActiveProblems"))
                            .contains("There are two. Stop one."));
        }
    }
}
