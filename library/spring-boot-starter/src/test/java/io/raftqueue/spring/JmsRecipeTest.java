package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.amazon.sqs.javamessaging.ProviderConfiguration;
import com.amazon.sqs.javamessaging.SQSConnectionFactory;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import jakarta.jms.ConnectionFactory;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.core.JmsTemplate;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sqs.SqsClient;

/** The manual's recipe for {@code @JmsListener}, with the properties that the page shows. */
@Tag("gate")
class JmsRecipeTest extends StarterFixture {
    static class Jms {
        @Bean
        ConnectionFactory jms(
                @Value("${queue.url}") URI url,
                @Value("${queue.key}") String key,
                @Value("${queue.secret}") String secret) {
            SqsClient sqs = SqsClient.builder()
                    .endpointOverride(url)
                    .region(Region.US_EAST_1)
                    .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(key, secret)))
                    .build();
            return new SQSConnectionFactory(new ProviderConfiguration(), sqs);
        }
    }

    static class Mails {
        final Set<String> failed = ConcurrentHashMap.newKeySet();
        final Set<String> sent = ConcurrentHashMap.newKeySet();

        @JmsListener(destination = "mails")
        void send(String mail) {
            if (mail.hashCode() % 2 == 0 && failed.add(mail)) {
                throw new IllegalStateException("the mail server did not respond");
            }
            sent.add(mail);
        }
    }

    @Test
    void aListenerThatThrowsLosesNothing() throws IOException {
        RaftNode node = temporaryNode();
        node.queue("mails", PayloadCodec.string()).configure(unchanged -> unchanged);
        HttpAdapter http = serve(node);
        List<String> properties =
                new ArrayList<>(ManualExamplesTest.properties("server-launcher/docs/sqs.md", "spring.jms."));
        properties.replaceAll(line -> line.replace("localhost:3000", String.valueOf(http.address())));
        var application = applications.start(
                List.of(Jms.class, Mails.class, Applications.Everything.class),
                beans -> {},
                properties.toArray(String[]::new));
        applications.closeLater(http); // first, which ends the listener's long poll

        List<String> mails = IntStream.range(0, 10).mapToObj(n -> "mail " + n).toList();
        mails.forEach(mail -> application.getBean(JmsTemplate.class).convertAndSend("mails", mail));

        Mails listener = application.getBean(Mails.class);
        await().until(() -> listener.failed.size() == 5
                && node.queueStats("mails").depth()
                                + node.queueStats("mails").leased()
                                + node.queueStats("mails").delayed()
                        == 0);
        await().untilAsserted(() -> assertThat(listener.sent).containsExactlyInAnyOrderElementsOf(mails));
    }
}
