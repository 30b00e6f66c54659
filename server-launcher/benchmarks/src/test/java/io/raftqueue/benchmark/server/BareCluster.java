package io.raftqueue.benchmark.server;

import static java.util.Objects.requireNonNull;

import io.raftqueue.benchmark.bare.BareMember;
import io.raftqueue.benchmark.bare.BareMember.Committer;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@linkplain io.raftqueue.benchmark.bare bare writer} with a JVM for each member. */
final class BareCluster implements AutoCloseable {
    private final ProcessGroup processes;
    private final List<DrivenJvm> jvms = new ArrayList<>();

    BareCluster(Path directory, Map<String, String> environment) throws IOException {
        processes = new ProcessGroup(directory, environment);
    }

    /** Starts the members, and returns the JVM in this place, which responds like {@link JobLoad}. */
    DrivenJvm startApplication(int members, Place place) throws IOException {
        DrivenJvm leader = startJvm();
        List<String> lead = new ArrayList<>(List.of("lead"));
        while (jvms.size() < members) {
            lead.add(startJvm().ask("follow"));
        }
        leader.ask(lead.toArray());
        if (place == Place.LEADER) {
            return leader;
        }
        DrivenJvm application = place == Place.FOLLOWER ? jvms.get(1) : startJvm();
        application.ask("connect", leader.ask("serve"));
        return application;
    }

    private DrivenJvm startJvm() throws IOException {
        String name = "bare" + jvms.size();
        DrivenJvm jvm =
                LoadJvm.start(processes, name, LoadJvm.shippedJar(), List.of(), BareCluster.class, name + ".data");
        jvms.add(jvm);
        return jvm;
    }

    List<Long> pids() {
        return jvms.stream().map(DrivenJvm::pid).toList();
    }

    @Override
    public void close() {
        processes.close();
    }

    /** Runs one JVM, whose role the requests choose. The argument is the file of its log. */
    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> new Roles(Path.of(arguments[0])));
    }

    private static final class Roles implements DrivenJvm.Responder {
        private final Path log;
        private @Nullable Committer committer;
        private @Nullable JobLoad jobs;

        Roles(Path log) {
            this.log = log;
        }

        @Override
        public Object respondTo(String request) throws Exception {
            String[] words = request.split(" ");
            return switch (words[0]) {
                case "follow" -> BareMember.follow(log);
                case "lead" ->
                    use(BareMember.lead(
                            log, Stream.of(words).skip(1).map(Integer::valueOf).toList()));
                case "serve" -> BareMember.serve(requireNonNull(committer));
                case "connect" -> use(BareMember.connect(Integer.parseInt(words[1])));
                default -> jobs().respondTo(request);
            };
        }

        private String use(Committer started) {
            committer = started;
            return "ready";
        }

        private JobLoad jobs() throws Exception {
            if (jobs == null) {
                jobs = new JobLoad(new BareQueue(requireNonNull(committer)));
            }
            return jobs;
        }
    }
}
