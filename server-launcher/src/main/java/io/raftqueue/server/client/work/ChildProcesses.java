package io.raftqueue.server.client.work;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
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

    private final List<String> ownSession;
    private final @Nullable Process watcher;

    ChildProcesses() {
        this.ownSession = find("setsid") != null
                ? List.of("setsid")
                : find("perl") != null ? List.of("perl", "-e", OWN_SESSION) : List.of();
        this.watcher = watcher();
    }

    private @Nullable Process watcher() {
        try {
            return new ProcessBuilder(inOwnSession(List.of("/bin/sh", "-c", WATCHER)))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            return null; // no shell available: only this program terminates the children
        }
    }

    /** Returns the executable that a shell would run, or null if there is none. */
    static @Nullable Path find(String name) {
        if (name.indexOf('/') >= 0) {
            return isExecutable(Path.of(name)) ? Path.of(name) : null;
        }
        for (String directory : String.valueOf(System.getenv("PATH")).split(File.pathSeparator, -1)) {
            if (isExecutable(Path.of(directory, name))) {
                return Path.of(directory, name);
            }
        }
        return null;
    }

    private static boolean isExecutable(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }

    List<String> inOwnSession(List<String> command) {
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
