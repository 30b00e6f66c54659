package io.raftqueue.system.harness;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.faults.NetworkLab;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How to start a process, apart from its own arguments.
 *
 * @param prefix a command that runs the JVM, such as {@code ip netns exec …}; empty for none
 * @param environment variables added to this JVM's environment
 * @param program the JVM arguments that select the program, the jar by default; or a script that starts its own JVM
 * @param endpoint the address at which this JVM reaches its HTTP API, if different from its -haddr
 */
public record Launch(
        List<String> prefix,
        Map<String, String> environment,
        List<String> jvmFlags,
        List<String> program,
        Optional<String> endpoint) {
    private static final Launch PLAIN = new Launch(
            List.of(), Map.of(), List.of(), List.of("-jar", System.getProperty("queue.jar")), Optional.empty());

    /** Runs the jar in the network and environment of this JVM. */
    public static Launch plain() {
        return PLAIN;
    }

    /** Runs the jar as the given node of a network lab. */
    public static Launch in(NetworkLab lab, int node) {
        return new Launch(
                lab.prefix(node), Map.of(), List.of(), PLAIN.program, Optional.of(lab.localHttpAddress(node)));
    }

    /** Runs a {@code queue} script, and so the JVM options that users get. */
    public static Launch script(Path script) {
        return new Launch(
                List.of(), Map.of(), List.of(), List.of(script.toAbsolutePath().toString()), Optional.empty());
    }

    /** Returns the command, up to the program's own arguments. */
    List<String> command() {
        var command = new ArrayList<>(prefix);
        if (program.get(0).startsWith("-")) {
            command.addAll(List.of(ChildJvm.JAVA, ChildJvm.QUICK_JIT, "-Xshare:auto", "-Xmx256m"));
            if (program.equals(PLAIN.program)) {
                command.addAll(CdsArchive.FLAGS);
            }
            command.addAll(jvmFlags);
        }
        command.addAll(program);
        return command;
    }

    public Launch with(Map<String, String> variables) {
        var all = new HashMap<>(environment);
        all.putAll(variables);
        return new Launch(prefix, Map.copyOf(all), jvmFlags, program, endpoint);
    }

    public Launch withJvmFlags(List<String> flags) {
        return new Launch(prefix, environment, flags, program, endpoint);
    }

    public Launch withJvmFlags(String... flags) {
        return withJvmFlags(List.of(flags));
    }

    /** Uses this file as standard input. */
    public Launch withInput(Path file) {
        return through("sh", "-c", "exec \"$@\" < \"$0\"", file.toAbsolutePath().toString());
    }

    /** Runs the JVM through this command, which gets the JVM's command line as further arguments. */
    public Launch through(String... command) {
        return new Launch(
                Stream.concat(prefix.stream(), Stream.of(command)).toList(), environment, jvmFlags, program, endpoint);
    }

    /** Gives the process a pseudo-terminal. Needs python3. */
    public Launch onTerminal() {
        return through(Prerequisites.executable("python3"), "-c", "import pty, sys; pty.spawn(sys.argv[1:])");
    }

    /** Runs a different jar. */
    public Launch running(Path jar) {
        return new Launch(prefix, environment, jvmFlags, List.of("-jar", jar.toString()), endpoint);
    }

    /** Runs a test main class, with the jar on the class path. */
    public Launch running(Class<?> main) {
        return running(main, Path.of(System.getProperty("queue.jar")));
    }

    /** Runs a test main class with the library classes of the given jar. */
    public Launch running(Class<?> main, Path jar) {
        return new Launch(prefix, environment, jvmFlags, List.of("-cp", classPathWith(jar), main.getName()), endpoint);
    }

    /**
     * Returns a {@code queue.jar}, followed by the class path of the tests. That omits JGroups, which each such jar contains: a
     * release would read the version of this build's jar, and refuse it.
     */
    public static String classPathWith(Path jar) {
        return Pattern.compile(File.pathSeparator)
                .splitAsStream(System.getProperty("java.class.path"))
                .filter(entry -> !new File(entry).getName().startsWith("jgroups-"))
                .collect(Collectors.joining(File.pathSeparator, jar + File.pathSeparator, ""));
    }
}
