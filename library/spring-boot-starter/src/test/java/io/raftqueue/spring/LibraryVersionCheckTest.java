package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;

class LibraryVersionCheckTest {
    private final Package starter = new Jar().with("RaftQueue Spring Boot starter", "0.8.0+abc1234");

    @Test
    void refusesAnotherVersion() {
        assertThatThrownBy(
                        () -> LibraryVersionCheck.check(starter, new Jar().with("RaftQueue library", "0.7.0+dbcc26b")))
                .hasMessageContainingAll("starter 0.8.0 ", "library 0.7.0.", "the same version");
    }

    @ParameterizedTest
    @CsvSource({"RaftQueue library, 0.8.0+unknown", "A shaded application, 3.1", ","})
    void acceptsTheSameOrAnUnknownVersion(String title, String version) {
        assertThatNoException().isThrownBy(() -> LibraryVersionCheck.check(starter, new Jar().with(title, version)));
    }

    @Test
    void runsInEveryApplication() {
        assertThat(new SpringApplication().getInitializers()).hasAtLeastOneElementOfType(LibraryVersionCheck.class);
    }

    private static final class Jar extends ClassLoader {
        Package with(String title, String version) {
            return definePackage("sample", null, null, null, title, version, null, null);
        }
    }
}
