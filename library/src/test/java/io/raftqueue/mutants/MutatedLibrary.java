package io.raftqueue.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.simulation.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

/**
 * Loads a second copy of the library and its tests, with mutations applied to the source. Each mutated text must occur
 * exactly once, so that a refactoring cannot silently disable a mutant.
 */
public final class MutatedLibrary extends URLClassLoader {
    private static final Path SOURCES = Path.of("src/main/java/io/raftqueue/internal");
    private static final Path TEST_SOURCES = Path.of("src/test/java/io/raftqueue/internal");

    /** Holds the mutated sources and their classes, which hide the original ones. */
    private final Path directory;

    /** Replaces the text {@code from} in a source file with {@code to}. */
    public record Change(String file, String from, String to) {}

    private MutatedLibrary(Path directory, List<URL> classDirectories) {
        super(classDirectories.toArray(URL[]::new), MutatedLibrary.class.getClassLoader());
        this.directory = directory;
    }

    public static MutatedLibrary with(List<Change> changes) throws IOException {
        Map<String, String> texts = mutatedSources(changes);
        Path directory = Files.createTempDirectory("mutant");
        String classPath = System.getProperty("java.class.path");
        List<URL> classDirectories = new ArrayList<>(List.of(directory.toUri().toURL()));
        for (String part : classPath.split(File.pathSeparator, -1)) {
            if (Files.isDirectory(Path.of(part))) {
                classDirectories.add(Path.of(part).toUri().toURL());
            }
        }
        var library = new MutatedLibrary(directory, classDirectories);
        if (!texts.isEmpty()) {
            library.compile(texts, classPath);
        }
        return library;
    }

    /** Asserts that the test fails with these changes in one of so many runs, and prints how. */
    static void assertDetected(Enum<?> mutant, List<Change> changes, String test, int runs)
            throws IOException, ClassNotFoundException {
        try (MutatedLibrary library = with(changes)) {
            List<Failure> failures = List.of();
            for (int run = 0; run < runs && failures.isEmpty(); run++) {
                failures = library.failures(test);
            }
            assertThat(failures).as("failures of %s", test).isNotEmpty();
            Failure first = failures.get(0);
            System.out.println(
                    mutant + ", in " + first.getTestIdentifier().getDisplayName() + ": " + first.getException());
        }
    }

    /** The control: without a mutation, the same tests pass. */
    static void assertPassUnchanged(Stream<String> tests) throws IOException, ClassNotFoundException {
        try (MutatedLibrary library = with(List.of())) {
            for (String test : tests.distinct().toList()) {
                assertThat(library.failures(test)).as(test).isEmpty();
            }
        }
    }

    /** Returns the new text of each changed file. */
    static Map<String, String> mutatedSources(List<Change> changes) throws IOException {
        Map<String, String> texts = new HashMap<>();
        for (Change change : changes) {
            String text = texts.containsKey(change.file) ? texts.get(change.file) : read(change.file + ".java");
            assertThat(text.split(Pattern.quote(change.from), -1).length - 1)
                    .as("\"%s\" occurs exactly once in %s", change.from, change.file)
                    .isOne();
            texts.put(change.file, text.replace(change.from, change.to));
        }
        return texts;
    }

    private static String read(String file) throws IOException {
        Path main = SOURCES.resolve(file);
        return Files.readString(Files.exists(main) ? main : TEST_SOURCES.resolve(file));
    }

    /** Calls a static method of this library's copy of a class. The result's type must not be one of the project. */
    public @Nullable Object call(Class<?> type, String method, String argument) throws ReflectiveOperationException {
        Method copy = loadClass(type.getName()).getDeclaredMethod(method, String.class);
        copy.setAccessible(true);
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(this);
        try {
            return copy.invoke(null, argument);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private void compile(Map<String, String> texts, String classPath) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("-cp", classPath, "-d", directory.toString()));
        arguments.addAll(List.of("-encoding", "UTF-8", "-proc:none", "-nowarn", "-Xlint:none", "-parameters"));
        for (var text : texts.entrySet()) {
            Path source = directory.resolve(Path.of(text.getKey() + ".java").getFileName());
            arguments.add(Files.writeString(source, text.getValue()).toString());
        }
        var errors = new ByteArrayOutputStream();
        int exitCode = ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
        assertThat(exitCode).as(errors.toString(StandardCharsets.UTF_8)).isZero();
    }

    @Override
    public void close() throws IOException {
        super.close();
        PortableFiles.deleteTree(directory);
    }

    /**
     * Runs one test, such as {@code node.PutBackTest#itsMethod}, with all its parameters against the mutated library.
     */
    List<Failure> failures(String name) throws ClassNotFoundException {
        int end = name.indexOf('#');
        Class<?> test = loadClass("io.raftqueue.internal." + name.substring(0, end));
        var selected = Arrays.stream(test.getDeclaredMethods())
                .filter(each -> each.getName().equals(name.substring(end + 1)) && !each.isSynthetic())
                .map(each -> DiscoverySelectors.selectMethod(test, each))
                .toList();
        assertThat(selected).as(name).hasSize(1);
        var summary = new SummaryGeneratingListener();
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(this);
        try {
            var withoutListeners = LauncherConfig.builder()
                    .enableTestExecutionListenerAutoRegistration(false)
                    .enableLauncherSessionListenerAutoRegistration(false)
                    .build();
            LauncherFactory.create(withoutListeners)
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selected)
                                    // Keeps the short timeout that the caller has set.
                                    .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "false")
                                    .build(),
                            summary);
        } finally {
            thread.setContextClassLoader(before);
        }
        assertThat(summary.getSummary().getTestsStartedCount()).as(name).isPositive();
        return summary.getSummary().getFailures();
    }

    /**
     * Loads the project's classes itself instead of delegating to the parent. {@link FreePorts} is shared, because each
     * copy would reserve a block of ports.
     */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.raftqueue.") || name.equals(FreePorts.class.getName())) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : findClass(name);
        }
    }
}
