package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.format.jackson.JacksonJsonFormatMapper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Hibernate's JSON columns beside the library's Jackson 2, which on Spring Boot 4 comes without any module. */
@Tag("gate")
class JsonColumnsTest {
    @RegisterExtension
    final Warnings warnings = new Warnings();

    record Terms(String carrier, LocalDate due) implements Serializable {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Address(String postalCode) implements Serializable {}

    enum Speed {
        FAST;

        @Override
        public String toString() {
            return "by air";
        }
    }

    record Shipping(Speed speed) implements Serializable {}

    @Entity(name = "Purchase")
    static class Purchase {
        @Id
        long id = 1;

        @JdbcTypeCode(SqlTypes.JSON)
        Terms terms;

        @JdbcTypeCode(SqlTypes.JSON)
        List<Address> addresses;

        @JdbcTypeCode(SqlTypes.JSON)
        JsonNode tree;

        @JdbcTypeCode(SqlTypes.JSON)
        Map<String, Object> extras;

        @JdbcTypeCode(SqlTypes.JSON)
        Shipping shipping;
    }

    private static Configuration hibernate() {
        return new Configuration()
                .addAnnotatedClass(Purchase.class)
                .setProperty("hibernate.connection.url", "jdbc:h2:mem:" + UUID.randomUUID())
                .setProperty("hibernate.hbm2ddl.auto", "create");
    }

    private static Purchase storeAndLoad(SessionFactory database, Purchase purchase) {
        database.inTransaction(session -> session.persist(purchase));
        return database.fromSession(session -> session.find(Purchase.class, 1L));
    }

    @Test
    void aColumnKeepsTheMapperThatItHadWithoutTheStarter() {
        var purchase = new Purchase();
        purchase.terms = new Terms("post", LocalDate.of(2030, 1, 2));
        try (SessionFactory database = hibernate().buildSessionFactory()) {
            assertThat(storeAndLoad(database, purchase).terms).isEqualTo(purchase.terms);
        }
    }

    @Test
    void whatWasWrittenForOrByJackson2StaysReadable() {
        var purchase = new Purchase();
        purchase.addresses = List.of(new Address("0150"));
        purchase.tree = JsonNodeFactory.instance.objectNode().put("a", 1);
        purchase.extras = Map.of("tree", purchase.tree);
        try (SessionFactory database = hibernate().buildSessionFactory()) {
            Purchase loaded = storeAndLoad(database, purchase);
            assertThat((Object) loaded.tree).isEqualTo(purchase.tree);
            assertThat(loaded.extras).isEqualTo(Map.of("tree", Map.of("a", 1)));

            database.inTransaction(session -> session.createNativeMutationQuery(
                            "UPDATE Purchase SET shipping = JSON '{\"speed\":\"FAST\"}',"
                                    + " addresses = JSON '[{\"postal_code\":\"5003\"}]'")
                    .executeUpdate());
            Purchase old = database.fromSession(session -> session.find(Purchase.class, 1L));
            assertThat(old.shipping).isEqualTo(new Shipping(Speed.FAST));
            assertThat(old.addresses).containsExactly(new Address("5003"));
        }
    }

    @Test
    void anApplicationWithJsonBLearnsHowToKeepIt(@TempDir Path classes) throws Exception {
        Files.createFile(Files.createDirectories(classes.resolve("META-INF/services"))
                .resolve("jakarta.json.bind.spi.JsonbProvider"));
        warnings.collect();
        hibernate().buildSessionFactory().close();
        assertThat(warnings.lines).noneMatch(line -> line.contains("JSON-B"));

        Applications.withClassPath(classes, hibernate()::buildSessionFactory).close();
        assertThat(warnings.lines).anyMatch(line -> line.contains("hibernate.type.json_format_mapper=jsonb"));
    }

    @Test
    void theApplicationsOwnChoiceStands() {
        try (SessionFactory database = hibernate()
                .setProperty("hibernate.type.json_format_mapper", "jackson")
                .buildSessionFactory()) {
            assertThat(database.unwrap(SessionFactoryImplementor.class)
                            .getSessionFactoryOptions()
                            .getJsonFormatMapper())
                    .isInstanceOf(JacksonJsonFormatMapper.class);
        }
    }
}
