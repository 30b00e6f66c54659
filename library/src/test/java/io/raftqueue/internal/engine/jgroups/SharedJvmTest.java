package io.raftqueue.internal.engine.jgroups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.util.ExtendedUUID;
import org.junit.jupiter.api.Test;

/** A node beside an application that uses JGroups itself. Each case has its own copy of JGroups' static state. */
class SharedJvmTest {
    public static final class OwnPrintFunction implements Supplier<String> {
        @Override
        public String get() {
            ExtendedUUID.setPrintFunction(address -> "own format");
            RaftNode.temporary().close();
            return ExtendedUUID.randomUUID("application").toString();
        }
    }

    public static final class TakenHeaderId implements Supplier<String> {
        @Override
        public String get() {
            ClassConfigurator.add((short) 3000, OwnHeader.class);
            RaftNode.temporary().close();
            return "started";
        }
    }

    public static final class OwnHeader {}

    private static Object run(Class<? extends Supplier<String>> application) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            return ((Supplier<?>) loader.loadClass(application.getName())
                            .getConstructor()
                            .newInstance())
                    .get();
        }
    }

    @Test
    void applicationKeepsItsFormatOfAddresses() throws Exception {
        assertThat(run(OwnPrintFunction.class)).isEqualTo("own format");
    }

    @Test
    void takenHeaderIdIsRefusedWithTheRemedy() {
        assertThatThrownBy(() -> run(TakenHeaderId.class))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("key 3000", "IDs other than");
    }
}
