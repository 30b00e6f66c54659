package io.raftqueue.server;

import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.AccessKey;
import io.raftqueue.internal.base.access.AccessLine;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Creates a client token. */
@Command(
        name = "token",
        customSynopsis = "queue token NAME ROLES [QUEUES] [rate=100/s] [--sqs] [-access=FILE]",
        description = "Create a client token, print it once, and add its hash to the access file.",
        footer = {
            "",
            "Only the token goes to stdout, so \"queue token shop send > shop.token\" saves it to a file.",
            "Exit codes: 0 on success; 1 if the access file cannot be used; 2 on a usage error."
        })
final class TokenCommand implements Callable<Integer> {
    @Option(
            names = {"-access", "--access"},
            paramLabel = "FILE",
            description = "The nodes' access file. Default: " + Settings.DEFAULT_ACCESS + ".")
    private String access = Settings.DEFAULT_ACCESS;

    @Option(
            names = {"-sqs", "--sqs"},
            description =
                    "Print the token as credentials for an SQS client: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
    private boolean sqs;

    @Parameters(index = "0", paramLabel = "NAME", description = "Client name, as shown in the audit log.")
    private String name = "";

    @Parameters(index = "1", paramLabel = "ROLES", description = "Comma-separated roles: send, receive, browse, admin.")
    private String roles = "";

    @Parameters(
            index = "2..*",
            paramLabel = "QUEUES",
            description = "Queues that the roles apply to, such as orders or orders*,mails. Default: all.")
    private List<String> remainingArguments = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    /** Returns a warning if stdout is a world-readable file, and null otherwise. */
    static @Nullable String exposureWarning(Path stdout) {
        try {
            Path file = stdout.toRealPath();
            return Files.isRegularFile(file)
                            && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)
                    ? "Every user on this machine can read the token in " + file + ": chmod 600 " + file
                    : null;
        } catch (IOException | UnsupportedOperationException e) {
            return null; // a pipe, or Windows
        }
    }

    @Override
    public @Nullable Integer call() {
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        String words =
                String.join(" ", roles, String.join(" ", remainingArguments)).strip();
        if (!remainingArguments.isEmpty() && ClientRole.isRole(remainingArguments.get(0))) {
            throw CommandFailure.usage("cannot create a token for " + name + ": "
                    + AccessLine.roleAdvice(roles, remainingArguments.get(0)));
        }
        try {
            String token = AccessFile.addToken(Path.of(access), name, List.of(words));
            if (sqs) {
                command.getOut().println("AWS_ACCESS_KEY_ID=" + AccessKey.of(token));
                command.getOut().println("AWS_SECRET_ACCESS_KEY=" + token);
            } else {
                command.getOut().println(token);
            }
            command.getOut().flush();
            command.getErr()
                    .println("Created a token for " + name + " (" + words + "). It is shown only once; " + access
                            + " stores its hash. Nodes that use this file accept it within seconds.");
            String exposureWarning = exposureWarning(Path.of("/dev/stdout"));
            if (exposureWarning != null) {
                command.getErr().println(exposureWarning);
            }
            return 0;
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("cannot create a token for " + name + ": " + CommandFailure.oneLine(e));
        } catch (IOException e) {
            throw CommandFailure.runtime("cannot create a token for " + name + ": " + access + " cannot be written ("
                    + CommandFailure.oneLine(e) + "): run this as the file's owner, or choose another -access");
        }
    }
}
