package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import org.jgroups.logging.LogFactory;
import org.jgroups.stack.Configurator;
import org.jgroups.util.StackType;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs in a JVM of its own, because JGroups keeps its logger and the machine's addresses in static fields. */
@Tag("slow")
class LoopbackWarningTest {
    @Test
    void onlyTheApplicationsOwnStacksWarnWithoutANetwork(@TempDir Path directory) throws Exception {
        assertThat(run(Application.class, directory)).contains("direct 0", "jgroups 0", "application 1");
    }

    @Test
    void withANetworkTheLoggingOfJGroupsIsLeftAlone(@TempDir Path directory) throws Exception {
        assertThat(run(ConcurrentApplication.class, directory)).contains("[JDKLogImpl]");
    }

    private static List<String> run(Class<?> application, Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process = ChildJvm.of(application, directory.toString(), "127.0.0.1:" + FreePorts.one())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(output);
    }

    private static void setMachineAddress(InetAddress address) throws ReflectiveOperationException {
        var addresses = Util.class.getDeclaredField("CACHED_ADDRESSES");
        addresses.setAccessible(true);
        addresses.set(null, List.of(address));
    }

    /** Prints the kinds of log that it gets from JGroups while a node starts. It opens no socket. */
    static final class ConcurrentApplication {
        private ConcurrentApplication() {}

        public static void main(String[] args) throws Exception {
            LogFactory.useJdkLogger(true);
            setMachineAddress(InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1}));
            var start = new FutureTask<>(() -> Class.forName(LoopbackWarning.class.getName()));
            new Thread(start).start();
            var kinds = new TreeSet<String>();
            do {
                kinds.add(LogFactory.getLog(Application.class).getClass().getSimpleName());
            } while (!start.isDone());
            start.get();
            var log = Configurator.class.getDeclaredField("log");
            log.setAccessible(true);
            kinds.add(log.get(null).getClass().getSimpleName());
            System.out.println(kinds);
        }
    }

    static final class Application {
        private Application() {}

        public static void main(String[] args) throws Exception {
            setMachineAddress(InetAddress.getLoopbackAddress());
            try (var log = new LoggedLines(Configurator.class)) {
                for (Transport transport : Transport.values()) {
                    RaftNode.builder()
                            .id("a")
                            .directory(Path.of(args[0], transport.name()))
                            .raftAddress(args[1])
                            .transport(transport)
                            .bootstrap()
                            .start()
                            .close();
                    System.out.println(transport + " " + log.drain().size());
                }
                Configurator.setDefaultAddressValues(new Object(), StackType.IPv4);
                System.out.println("application " + log.drain().size());
            }
        }
    }
}
