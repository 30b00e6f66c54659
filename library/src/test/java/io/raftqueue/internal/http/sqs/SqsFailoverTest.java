package io.raftqueue.internal.http.sqs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FaultProxy.Fault;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;

class SqsFailoverTest {
    @Test
    @Tag("gate")
    void sendThatTheSdkRetriesOnANewLeaderIsStoredOnce() throws InterruptedException {
        try (var cluster = new SqsCluster(3, null)) {
            int leader = cluster.nodes.leader();
            int survivor = leader % 3 + 1;
            try (var proxy = new FaultProxy(cluster.address(leader))) {
                SqsClient sqs = cluster.client(
                        proxy.address(),
                        "madeup",
                        "madeup",
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(20)
                                .backoffStrategy(BackoffStrategy.fixedDelayWithoutJitter(Duration.ofMillis(100)))
                                .build());
                String url = sqs.createQueue(r -> r.queueName("orders")).queueUrl();
                var attempts = new AtomicInteger();
                proxy.faults(request -> switch (attempts.incrementAndGet()) {
                    case 1 -> Fault.LOSE_RESPONSE;
                    case 2 -> {
                        assertThat(cluster.nodes
                                        .node(leader)
                                        .queueStats("orders")
                                        .sent())
                                .isOne();
                        cluster.nodes.kill(leader);
                        proxy.forwardTo(cluster.address(survivor));
                        yield Fault.CUT_REQUEST;
                    }
                    default -> Fault.NONE;
                });

                String retried =
                        sqs.sendMessage(r -> r.queueUrl(url).messageBody("m")).messageId();
                String another =
                        sqs.sendMessage(r -> r.queueUrl(url).messageBody("m")).messageId();

                assertThat(proxy.count(Fault.CUT_REQUEST)).isOne();
                assertThat(sqs.receiveMessage(r -> r.queueUrl(url).maxNumberOfMessages(10))
                                .messages())
                        .extracting(Message::messageId)
                        .containsExactly(retried, another);
            }
        }
    }
}
