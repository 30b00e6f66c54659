package io.raftqueue.spring;

import io.raftqueue.simulation.Postgres;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The outbox tests on a real PostgreSQL. */
@Tag("campaign")
class PostgresOutboxTest extends OutboxTest {
    private static Postgres postgres;

    @BeforeAll
    static void startDatabase() throws Exception {
        postgres = new Postgres();
    }

    @AfterAll
    static void stopDatabase() throws Exception {
        if (postgres != null) {
            postgres.close();
        }
    }

    @Override
    String emptyDatabase() {
        new JdbcTemplate(new DriverManagerDataSource(postgres.url())).execute("DROP TABLE IF EXISTS raftqueue_outbox");
        return postgres.url();
    }
}
