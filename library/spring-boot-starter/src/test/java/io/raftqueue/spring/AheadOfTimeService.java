package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/** The application of {@link AheadOfTimeTest}. Spring Boot does not find the generated initializer of a nested class. */
@ImportAutoConfiguration(RaftQueueAutoConfiguration.class)
@SuppressWarnings("PrivateConstructorForUtilityClass") // it is a bean
class AheadOfTimeService {
    public static void main(String[] arguments) {
        try (var context = SpringApplication.run(AheadOfTimeService.class, arguments)) {
            context.getBean(QueueTemplate.class);
            System.out.println(
                    context.getBean(QueueProvider.class) instanceof RaftNode ? "runs as a node" : "runs as a client");
        }
    }
}
