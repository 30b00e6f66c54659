package io.raftqueue.internal.http.sqs;

import static io.raftqueue.internal.http.sqs.SqsCluster.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.released.ReleasesSince;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;

/** The credentials and the access file that {@code queue token --sqs} of a release wrote still work. */
class ReleasedAccessKeyTest {
    private static final Path RECORDED = Path.of("src/test/resources/released");

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void releasedKeyHasItsRolesOnItsQueues(String release, @TempDir Path directory) throws Exception {
        var credentials = new Properties();
        try (Reader in = Files.newBufferedReader(RECORDED.resolve(release + "-sqs.env"))) {
            credentials.load(in);
        }
        Path access = Files.copy(RECORDED.resolve(release + "-access.txt"), directory.resolve("access.txt"));
        try (var cluster = new SqsCluster(1, access)) {
            SqsClient sqs = cluster.client(
                    cluster.address(1),
                    credentials.getProperty("AWS_ACCESS_KEY_ID"),
                    credentials.getProperty("AWS_SECRET_ACCESS_KEY"),
                    AwsRetryStrategy.doNotRetry());

            String url = sqs.createQueue(r -> r.queueName("orders")).queueUrl();
            sqs.sendMessage(r -> r.queueUrl(url).messageBody("hello"));

            assertThat(sqs.receiveMessage(r -> r.queueUrl(url)).messages())
                    .extracting(Message::body)
                    .containsExactly("hello");
            assertFails("AccessDenied", () -> sqs.purgeQueue(r -> r.queueUrl(url)));
            assertFails("AccessDenied", () -> sqs.createQueue(r -> r.queueName("mails")));
        }
    }
}
