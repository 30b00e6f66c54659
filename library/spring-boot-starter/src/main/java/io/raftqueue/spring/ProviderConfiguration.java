package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueClientBuilder;
import io.raftqueue.Tls;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.spring.internal.support.SetupException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Creates the client or the node that the properties ask for. Neither waits for the cluster. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingBean(QueueProvider.class)
@Conditional(ProviderConfiguration.AnyMode.class)
class ProviderConfiguration {
    static final String CLIENT = "raftQueueClient";
    static final String NODE = "raftQueueNode";
    static final String NOT_CONFIGURED = "RaftQueue is not configured as a client, a node or a temporary node.";
    static final String CHOICES = """
            Set one of the following:

                raftqueue.servers=http://q1:3000,http://q2:3000,http://q3:3000
                    to connect to a cluster as a client

                raftqueue.directory=data/queue
                    to embed a node; add raftqueue.id and raftqueue.members to form a cluster

                raftqueue.temporary=true
                    to run a node that keeps nothing, for tests""";

    @Bean(CLIENT)
    @Conditional(ClientMode.class)
    RaftQueueClient raftQueueClient(
            RaftQueueProperties properties, AddedProperties added, ObjectProvider<SslBundles> bundles) {
        List<String> nodeModes = new StartupMode(properties, added).selected();
        if (properties.directory() != null || !nodeModes.isEmpty()) {
            throw new SetupException(
                    "raftqueue.servers makes the application a client, but "
                            + (properties.directory() != null ? "raftqueue.directory" : nodeModes.get(0))
                            + " makes it a node.",
                    CHOICES);
        }
        if (StringUtils.hasText(properties.token()) && properties.tokenFile() != null) {
            throw new SetupException("Both raftqueue.token and raftqueue.token-file are set.", "Remove one of them.");
        }
        try {
            RaftQueueClientBuilder client = RaftQueueClient.builder()
                    .to(AddedProperties.entries(properties.servers()).toArray(String[]::new))
                    .timeout(properties.timeout())
                    .maxMessageBytes(maxMessageBytes(properties));
            Optional.ofNullable(properties.token()).filter(StringUtils::hasText).ifPresent(client::token);
            Optional.ofNullable(properties.tokenFile()).ifPresent(client::tokenFile);
            tls(properties, bundles).ifPresent(client::tls);
            return client.open();
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw cannotStart("client", e);
        }
    }

    @Bean(NODE)
    @Conditional(NodeMode.class)
    RaftNode raftQueueNode(RaftQueueProperties properties, AddedProperties added, ObjectProvider<SslBundles> bundles)
            throws InterruptedException {
        if (properties.temporary()) {
            return temporaryNode(properties);
        }
        var mode = new StartupMode(properties, added);
        if (properties.directory() == null) {
            throw new SetupException(
                    mode.selected().isEmpty()
                            ? NOT_CONFIGURED
                            : mode.selected().get(0) + " is set, but the node has no raftqueue.directory.",
                    CHOICES);
        }
        try {
            RaftNodeBuilder node = RaftNode.builder()
                    .directory(properties.directory())
                    .timeout(properties.timeout())
                    .maxMessageBytes(maxMessageBytes(properties));
            NodeOption.use(NodeOption.Syntax.PROPERTIES);
            mode.applyTo(node);
            Optional.ofNullable(properties.id()).filter(StringUtils::hasText).ifPresent(node::id);
            Optional.ofNullable(properties.bindAddress())
                    .filter(StringUtils::hasText)
                    .ifPresent(node::bindAddress);
            added.transport().ifPresent(node::transport);
            added.jgroupsStack().ifPresent(node::jgroupsStack);
            added.jgroupsGroup().ifPresent(node::jgroupsGroup);
            added.electionTimeout().ifPresent(node::electionTimeout);
            added.maxHeap().map(DataSize::toBytes).ifPresent(node::maxHeapBytes);
            tls(properties, bundles).ifPresent(node::tls);
            return node.start();
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw cannotStart("node", e);
        }
    }

    /** Waits for the election, so that a test finds the application healthy as soon as it has started. */
    static RaftNode temporaryNode(RaftQueueProperties properties) throws InterruptedException {
        RaftNode node = RaftNode.temporary();
        try {
            node.awaitReady(properties.timeout());
            return node;
        } catch (InterruptedException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static int maxMessageBytes(RaftQueueProperties properties) {
        return (int) Math.max(0, Math.min(properties.maxMessageSize().toBytes(), Integer.MAX_VALUE));
    }

    /** The bundle is looked up for each context, so that a reloaded bundle takes effect. */
    private static Optional<Tls> tls(RaftQueueProperties properties, ObjectProvider<SslBundles> provider) {
        return Optional.ofNullable(properties.sslBundle())
                .filter(StringUtils::hasText)
                .map(name -> {
                    SslBundles bundles = provider.getObject();
                    if (!bundles.getBundleNames().contains(name)) {
                        throw new IllegalArgumentException(
                                "raftqueue.ssl-bundle is " + name + ", but spring.ssl.bundle has no such bundle");
                    }
                    return Tls.of(() -> bundles.getBundle(name).createSslContext());
                });
    }

    private static SetupException cannotStart(String what, RuntimeException cause) {
        return new SetupException(
                "The RaftQueue " + what + " cannot start: " + cause.getMessage(),
                "Correct the raftqueue.* properties.",
                cause);
    }

    /** The properties of the deployment are unknown then, so both beans are defined; see {@link ProviderSelection}. */
    static boolean isAheadOfTimeBuild() {
        return SpringProperties.getFlag(AbstractAotProcessor.AOT_PROCESSING);
    }

    static boolean isTemporary(Environment environment) {
        return Binder.get(environment)
                .bind("raftqueue.temporary", Boolean.class)
                .orElse(false);
    }

    static boolean isClient(Environment environment) {
        return !isTemporary(environment)
                && !Binder.get(environment)
                        .bind("raftqueue.servers", Bindable.listOf(String.class))
                        .orElse(List.of())
                        .isEmpty();
    }

    /** Without a mode the starter stays inactive, so that adding it to an application changes nothing. */
    static final class AnyMode extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Environment environment = context.getEnvironment();
            boolean named = Stream.of("servers", "directory", "members", "join")
                    .map(name -> "raftqueue." + name)
                    .anyMatch(name -> environment.containsProperty(name) || environment.containsProperty(name + "[0]"));
            return new ConditionOutcome(
                    isAheadOfTimeBuild() || named || isClient(environment) || isTemporary(environment),
                    "needs raftqueue.servers, raftqueue.directory or raftqueue.temporary");
        }
    }

    static final class ClientMode extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return new ConditionOutcome(
                    isAheadOfTimeBuild() || isClient(context.getEnvironment()),
                    "needs raftqueue.servers without raftqueue.temporary");
        }
    }

    static final class NodeMode extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return new ConditionOutcome(
                    isAheadOfTimeBuild() || !isClient(context.getEnvironment()),
                    "needs raftqueue.temporary or no raftqueue.servers");
        }
    }
}
