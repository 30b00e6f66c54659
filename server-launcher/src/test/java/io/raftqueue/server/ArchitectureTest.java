package io.raftqueue.server;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClass.Predicates;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The dependencies between the launcher's packages. */
@Tag("deterministic")
class ArchitectureTest {
    private static final String ROOT = "io.raftqueue.server";
    private static final String JMX = ROOT + ".jmx";
    private static final String SECRETS = ROOT + ".secrets";
    private static final String CLIENT = ROOT + ".client";
    private static final String TERMINAL = CLIENT + ".terminal";
    private static final String MESSAGES = CLIENT + ".messages";
    private static final String WORK = CLIENT + ".work";
    private static final String ADMIN = CLIENT + ".admin";

    /** Each package, and the other packages of the launcher that it may use. */
    private static final Map<String, List<String>> ALLOWED = Map.of(
            JMX, List.of(),
            SECRETS, List.of(),
            TERMINAL, List.of(),
            CLIENT, List.of(TERMINAL, SECRETS),
            MESSAGES, List.of(TERMINAL, CLIENT),
            WORK, List.of(TERMINAL, CLIENT, MESSAGES),
            ADMIN, List.of(TERMINAL, CLIENT, MESSAGES),
            ROOT, List.of(JMX, SECRETS, TERMINAL, CLIENT, MESSAGES, WORK, ADMIN));

    private static final JavaClasses CLASSES = new ClassFileImporter()
            .importUrl(Main.class.getProtectionDomain().getCodeSource().getLocation());

    static Set<String> packages() {
        return ALLOWED.keySet();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("packages")
    void aPackageUsesOnlyWhatTheTableAllows(String name) {
        classes()
                .that()
                .resideInAPackage(name)
                .should()
                .onlyDependOnClassesThat(Predicates.resideOutsideOfPackage(ROOT + "..")
                        .or(Predicates.resideInAPackage(name))
                        .or(Predicates.resideInAnyPackage(ALLOWED.get(name).toArray(String[]::new))))
                .check(CLASSES);
    }

    @Test
    void everyPackageIsInTheTable() {
        assertThat(CLASSES.stream()
                        .map(JavaClass::getPackageName)
                        .filter(name -> name.startsWith(ROOT))
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(packages());
    }

    @Test
    void thePackagesHaveNoCycles() {
        slices().matching("io.raftqueue.(**)").should().beFreeOfCycles().check(CLASSES);
    }
}
