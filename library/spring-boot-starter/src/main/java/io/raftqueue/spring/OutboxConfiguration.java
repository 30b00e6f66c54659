package io.raftqueue.spring;

import io.raftqueue.QueueProvider;
import io.raftqueue.spring.RaftQueueProperties.OutboxProperties;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.outbox.JdbcOutbox;
import io.raftqueue.spring.internal.outbox.OutboxMonitor;
import io.raftqueue.spring.internal.outbox.OutboxRelay;
import io.raftqueue.spring.internal.outbox.OutboxTable;
import io.raftqueue.spring.internal.support.SetupException;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;

/** Provides the outbox if the application has a {@link DataSource}. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(JdbcTemplate.class)
@ConditionalOnSingleCandidate(DataSource.class)
@ConditionalOnProperty(name = "raftqueue.outbox.enabled", matchIfMissing = true)
class OutboxConfiguration {
    /** Runs after Flyway and Liquibase, which may create the table, and may insist on an empty schema. */
    @Bean
    @ConditionalOnMissingBean(Outbox.class)
    @DependsOnDatabaseInitialization
    JdbcOutbox raftQueueOutbox(
            DataSource dataSource,
            QueueProvider provider,
            QueueConfigurer configurer,
            ObjectProvider<PlatformTransactionManager> managers,
            RaftQueueProperties properties) {
        OutboxProperties outbox = properties.outbox();
        if (outbox.batchSize() < 1 || outbox.batchSize() > 1_000) {
            throw new SetupException(
                    "raftqueue.outbox.batch-size is " + outbox.batchSize() + ".", "Set it to 1 to 1000.");
        }
        if (outbox.pollInterval().toMillis() < 1) {
            throw new SetupException("raftqueue.outbox.poll-interval is too short.", "Set it to 1ms or more.");
        }
        // A temporary node must not take the rows of another test context, or of an application on the same database.
        boolean ownTable = properties.temporary() && outbox.createTable();
        String name =
                ownTable ? outbox.table() + "_" + UUID.randomUUID().toString().substring(0, 8) : outbox.table();
        // A live relay is silent only while it waits for a send.
        var table = new OutboxTable(dataSource, name, properties.timeout().plusSeconds(20));
        var monitor = new OutboxMonitor(table);
        var relay = new OutboxRelay(table, monitor, provider, configurer, outbox.batchSize(), outbox.pollInterval());
        return new JdbcOutbox(table, monitor, relay, managers, outbox.createTable(), ownTable);
    }
}
