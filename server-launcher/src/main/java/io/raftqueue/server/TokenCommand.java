package io.raftqueue.server;

import io.raftqueue.internal.access.AccessFile;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Makes the token of a client. */
@Command(
        name = "token",
        customSynopsis = "queue token NAME ROLES [QUEUES] [rate=100/s] [-access=FILE]",
        description = "Make a token for a client, print it once, and add its hash to the access file.",
        footer = {
            "",
            "stdout has only the token, so \"queue token shop send > shop.token\" keeps it in a file.",
            "Exit codes: 0 when the token is valid; 1 when the file cannot be used; 2 for a wrong command line."
        })
final class TokenCommand implements Callable<Integer> {
    @Option(
            names = {"-access", "--access"},
            paramLabel = "FILE",
            description = "The access file of the nodes. Default: " + Settings.DEFAULT_ACCESS + ".")
    private String access = Settings.DEFAULT_ACCESS;

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the client, as the log of changes has it.")
    private String name = "";

    @Parameters(
            index = "1",
            paramLabel = "ROLES",
            description = "One or several of send, receive, browse and admin, with commas.")
    private String roles = "";

    @Parameters(
            index = "2..*",
            paramLabel = "QUEUES",
            description = "The queues for which this holds, such as orders or orders*,mails. Default: all.")
    private List<String> more = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    private static boolean isRole(String word) {
        return Stream.of(ClientRole.values()).anyMatch(role -> role.word().equalsIgnoreCase(word));
    }

    /** What to say if others can read the file to which the token went; null if it is none, or only its owner can. */
    static @Nullable String exposed(Path stdout) {
        try {
            Path file = stdout.toRealPath();
            return Files.isRegularFile(file)
                            && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)
                    ? "Everybody on this machine can read it in " + file + ": chmod 600 " + file
                    : null;
        } catch (IOException | UnsupportedOperationException e) {
            return null; // a pipe, or Windows
        }
    }

    @Override
    public @Nullable Integer call() {
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        String words = String.join(" ", roles, String.join(" ", more)).strip();
        if (!more.isEmpty() && isRole(more.get(0))) {
            String word = more.get(0);
            throw CommandFailure.usage("no token for " + name + ": several roles go with commas, as in " + roles + ","
                    + word + "; for a queue that is called so, write " + word + "," + word);
        }
        try {
            String token = AccessFile.addToken(Path.of(access), name, List.of(words));
            command.getOut().println(token);
            command.getOut().flush();
            command.getErr()
                    .println("This is the token of " + name + " (" + words + "). It is shown only now; " + access
                            + " has its hash. Nodes with that file accept it within seconds.");
            String exposed = exposed(Path.of("/dev/stdout"));
            if (exposed != null) {
                command.getErr().println(exposed);
            }
            return 0;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("no token for " + name + ": " + CommandFailure.oneLine(e));
        } catch (IOException e) {
            throw CommandFailure.runtime("no token for " + name + ": " + access + " cannot be written ("
                    + CommandFailure.oneLine(e) + "): run this as the owner of that file, or give another -access");
        }
    }
}
