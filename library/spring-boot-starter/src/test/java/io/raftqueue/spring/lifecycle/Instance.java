package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.spring.lifecycle.Journal.Kind;
import io.raftqueue.spring.lifecycle.Service.Failure;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A name with its address and its disk, and the process that last had them. */
final class Instance {
    final int number;
    final String id;
    final String host;
    final Disk disk;
    private final Platform platform;
    private final Journal journal;
    private int starts;
    private Version version = Version.BLUE;
    private @Nullable Process process;

    Instance(Platform platform, Journal journal, int number, String id, String host, Disk disk) {
        this.platform = platform;
        this.journal = journal;
        this.number = number;
        this.id = id;
        this.host = host;
        this.disk = disk;
    }

    Version version() {
        return version;
    }

    /** Returns the name of the latest process, which is also that of its log. */
    String name() {
        return id + "." + starts;
    }

    boolean isRunning() {
        return process != null && process.isAlive();
    }

    void start(Version started, String... arguments) throws IOException {
        version = started;
        starts++;
        journal.write(name(), Kind.STARTED, "", version);
        process = platform.launch(this, List.of(arguments));
    }

    void failToStart(Version started, Failure failure) throws IOException, InterruptedException {
        start(started, "--failure=" + failure);
        assertThat(awaitExit()).as("the exit status of %s", name()).isEqualTo(1);
    }

    void awaitReady() {
        platform.awaitThat(name() + " is ready", () -> {
            assertThat(isRunning()).as("%s runs", name()).isTrue();
            return journal.latest(name(), Kind.READY, "") != null;
        });
    }

    void signalStop() {
        journal.write(name(), Kind.STOPPING, "", "");
        process.destroy();
    }

    void awaitStopped() throws InterruptedException {
        assertThat(awaitExit()).as("the exit status of %s", name()).isEqualTo(143);
    }

    void stop() throws InterruptedException {
        signalStop();
        awaitStopped();
    }

    /** One step of a rolling update. */
    void restart(Version started) throws IOException, InterruptedException {
        stop();
        start(started);
        awaitReady();
    }

    void kill() throws InterruptedException {
        journal.write(name(), Kind.KILLED, "", "");
        process.destroyForcibly();
        awaitExit();
    }

    private int awaitExit() throws InterruptedException {
        assertThat(process.waitFor(Platform.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .as("%s exits", name())
                .isTrue();
        journal.write(name(), Kind.EXITED, "", "");
        return process.exitValue();
    }

    /** Returns what the process last reported of this aspect, or "unknown". */
    String status(String aspect) {
        String value = journal.latest(name(), Kind.STATUS, aspect);
        return value == null ? "unknown" : value;
    }

    void awaitStatus(String aspect, String value) {
        awaitStatus(aspect, value, value::equals);
    }

    void awaitStatus(String aspect, String description, Predicate<String> condition) {
        platform.awaitThat(name() + " reports " + aspect + " " + description, () -> condition.test(status(aspect)));
    }
}
