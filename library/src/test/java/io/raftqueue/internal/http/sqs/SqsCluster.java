package io.raftqueue.internal.http.sqs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.HttpAdapterBuilder;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import io.raftqueue.testing.TestCluster;
import io.raftqueue.testing.TestClusters;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.sqs.SqsClient;

/** Real nodes with an HTTP port each, and clients of Amazon's SDK that can reach nothing else. */
final class SqsCluster implements AutoCloseable {
    static final String REGION = "eu-west-1";

    static {
        System.setProperty("aws.disableEc2Metadata", "true");
    }

    final TestCluster nodes;
    private final List<HttpAdapter> servers = new ArrayList<>();
    private final List<SqsClient> clients = new ArrayList<>();

    SqsCluster(int size, @Nullable Path accessFile) {
        nodes = TestClusters.start(size);
        for (int number = 1; number <= size; number++) {
            RaftNode node = nodes.node(number);
            HttpAdapterBuilder builder = HttpAdapter.builder(node).address("localhost:0");
            servers.add((accessFile == null ? builder : builder.access(accessFile)).start());
        }
        for (int number = 1; number <= size; number++) {
            RawQueues queues =
                    Objects.requireNonNull(InternalNode.of(nodes.node(number)).rawQueues());
            await().until(() -> queues.supports(Feature.SQS));
        }
    }

    int follower() throws InterruptedException {
        return nodes.leader() % servers.size() + 1;
    }

    String address(int number) {
        return servers.get(number - 1).address();
    }

    /** Returns a client with made-up credentials that does not retry. */
    SqsClient client(int number) {
        return client(address(number), "madeup", "madeup", AwsRetryStrategy.doNotRetry());
    }

    SqsClient client(String address, String key, String secret, RetryStrategy retries) {
        SqsClient client = SqsClient.builder()
                .endpointOverride(URI.create("http://" + address))
                .region(Region.of(REGION))
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(key, secret)))
                .defaultsMode(DefaultsMode.LEGACY)
                .httpClientBuilder(UrlConnectionHttpClient.builder()
                        .proxyConfiguration(
                                proxy -> proxy.useSystemPropertyValues(false).useEnvironmentVariablesValues(false)))
                .overrideConfiguration(configuration -> configuration
                        .defaultProfileFile(ProfileFile.aggregator().build())
                        .retryStrategy(retries))
                .build();
        clients.add(client);
        return client;
    }

    /** Asserts the error code as the SDK reports it, which is that of the Query protocol. */
    static void assertFails(String code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        software.amazon.awssdk.services.sqs.model.SqsException.class,
                        e -> assertThat(e.awsErrorDetails().errorCode())
                                .as(e.getMessage())
                                .isEqualTo(code));
    }

    @Override
    public void close() {
        clients.forEach(SqsClient::close);
        servers.forEach(HttpAdapter::close);
        nodes.close();
    }
}
