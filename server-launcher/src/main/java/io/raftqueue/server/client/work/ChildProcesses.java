package io.raftqueue.server.client.work;

import io.raftqueue.internal.base.platform.Platform;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Child processes that terminate with this program, however it exits. Each runs in its own session, so that SIGINT and
 * SIGHUP from the terminal do not reach it, and its whole process group can be signalled.
 *
 * <p>This program cannot clean up after kill -9, so a small watcher shell tracks the children and terminates them when
 * its stdin pipe closes. Linux can also signal a child whose parent died, but not that child's descendants.
 *
 * <p>Windows has no sessions, and its watcher is {@link ProcessWatcher}.
 */
final class ChildProcesses implements AutoCloseable {
    private static final String WATCHER = """
            trap '' INT TERM HUP
            all=
            while read -r what who; do
              rest=
              runs=
              for each in $all; do
                if [ "$each" = "$who" ]; then runs=yes; else rest="$rest $each"; fi
              done
              case $what in
                begin) all="$rest $who" ;;
                end) all=$rest ;;
                *) [ -z "$runs" ] || kill -s "$what" -- "$who" ;;
              esac
            done
            for each in $all; do kill -s TERM -- "$each"; done
            [ -z "$all" ] || sleep 5
            for each in $all; do kill -s KILL -- "$each"; done
            """;

    private static final String OWN_SESSION =
            "use POSIX; POSIX::setsid(); exec { $ARGV[0] } @ARGV or exit 127"; // macOS has no setsid

    private static final boolean WINDOWS = Platform.CURRENT == Platform.WINDOWS;

    private final List<String> ownSession;
    private final @Nullable Process watcher;

    ChildProcesses() {
        this.ownSession = WINDOWS ? List.of() : sessionStarter();
        this.watcher = watcher();
    }

    private static List<String> sessionStarter() {
        return find("setsid") != null
                ? List.of("setsid")
                : find("perl") != null ? List.of("perl", "-e", OWN_SESSION) : List.of();
    }

    private @Nullable Process watcher() {
        try {
            ProcessBuilder command = WINDOWS
                    ? ProcessWatcher.command()
                    : new ProcessBuilder(inOwnSession(List.of("/bin/sh", "-c", WATCHER)));
            return command.redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            return null; // no shell available: only this program terminates the children
        }
    }

    /** Returns the executable that a shell would run, or null if there is none. */
    static @Nullable Path find(String name) {
        var directories = new ArrayList<String>();
        boolean isPath = name.contains("/") || name.contains(File.separator);
        if (isPath || WINDOWS) {
            directories.add(""); // the working directory
        }
        if (!isPath) {
            directories.addAll(List.of(String.valueOf(System.getenv("PATH")).split(File.pathSeparator, -1)));
        }
        for (String directory : directories) {
            for (String fileName : WINDOWS ? WindowsCommands.fileNames(name) : List.of(name)) {
                Path file = executable(WINDOWS ? directory.replace("\"", "") : directory, fileName);
                if (file != null) {
                    return file;
                }
            }
        }
        return null;
    }

    private static @Nullable Path executable(String directory, String name) {
        try {
            Path file = Path.of(directory).resolve(name).toAbsolutePath();
            return Files.isRegularFile(file) && Files.isExecutable(file) ? file : null;
        } catch (InvalidPathException e) {
            return null; // a shell skips such an entry of PATH too
        }
    }

    /** Describes how a process ended. */
    static String describeExit(int code) {
        return code > 128 && !WINDOWS ? "killed by signal " + (code - 128) : "exit code " + code;
    }

    /** Whether shells and similar launchers use this exit code for "not executable" or "not found". */
    static boolean isExecFailure(int code) {
        return code == 126 || code == 127 || (WINDOWS && code == 9009);
    }

    /** Returns the command as it must be started. */
    List<String> inOwnSession(List<String> command) {
        if (WINDOWS) {
            return WindowsCommands.prepare(find(command.get(0)), command);
        }
        var wrapped = new ArrayList<>(ownSession);
        wrapped.addAll(command);
        return wrapped;
    }

    /** Starts a command that was wrapped by {@link #inOwnSession}. */
    Process start(ProcessBuilder command) throws IOException {
        Process child = command.start();
        notifyWatcher("begin", child);
        return child;
    }

    /** Stops tracking a process that has exited, because its PID may be reused. */
    void onExit(Process child) {
        notifyWatcher("end", child);
    }

    /** Signals the process and its descendants, unless {@link #onExit} was called for it. */
    void signal(Process child, boolean kill) {
        if (watcher == null && kill) {
            child.destroyForcibly();
        } else if (watcher == null) {
            child.destroy();
        } else {
            notifyWatcher(kill ? "KILL" : "TERM", child);
        }
    }

    private synchronized void notifyWatcher(String action, Process child) {
        if (watcher == null) {
            return;
        }
        try {
            OutputStream out = watcher.getOutputStream();
            String line = action + " " + (ownSession.isEmpty() ? "" : "-") + child.pid() + "\n";
            out.write(line.getBytes(StandardCharsets.US_ASCII));
            out.flush();
        } catch (IOException e) {
            // The watcher was killed. The children keep running, and only this program terminates them.
            if (action.equals("KILL")) {
                child.destroyForcibly();
            } else if (action.equals("TERM")) {
                child.destroy();
            }
        }
    }

    /** Terminates the children that are still running. */
    @Override
    public synchronized void close() {
        if (watcher != null) {
            try {
                watcher.getOutputStream().close();
            } catch (IOException e) {
                // the watcher has already exited
            }
        }
    }
}
