package io.raftqueue.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications lack the annotations of Error Prone, and javac warns about a public class that uses {@code GuardedBy}. */
@Tag("slow")
class StrictCompilationTest {
    @Test
    void aProgramThatNamesEveryPublicTypeCompilesWithoutWarnings(@TempDir Path directory) throws Exception {
        String types = PublicApi.ofModule(RaftQueue.class).stream()
                .filter(line -> line.matches("\\S+ is (a class|an interface)"))
                .map(line -> line.split(" ")[0].replace('$', '.') + ".class")
                .collect(joining(", "));
        assertThat(types).contains("TestDelivery");
        Path source = Files.writeString(
                directory.resolve("Program.java"),
                "@SuppressWarnings({\"deprecation\", \"removal\"}) class Program { Object[] types = {" + types
                        + "}; }");
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> new File(entry).getName().matches("classes|(jgroups|jackson|slf4j)-.*"))
                .collect(joining(File.pathSeparator));
        var output = new ByteArrayOutputStream();

        int status = ToolProvider.getSystemJavaCompiler()
                .run(null, output, output, "-Xlint:all,-path", "-Werror", "-cp", classPath, source.toString());

        assertThat(status).as(output.toString(UTF_8)).isZero();
    }
}
