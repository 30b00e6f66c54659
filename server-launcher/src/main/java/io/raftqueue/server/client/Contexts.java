package io.raftqueue.server.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TextFile;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.secrets.PrivateFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The user's saved contexts: one owner-only file each in {@code ~/.config/raftqueue/context}, and the name of the
 * selected one in {@code context.txt} next to that directory.
 */
final class Contexts {
    private static final String SUFFIX = ".json";

    private final Path directory;

    Contexts(Map<String, String> environment) {
        String config = environment.getOrDefault("XDG_CONFIG_HOME", "");
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        this.directory =
                (new File(config).isAbsolute() ? Path.of(config) : Path.of(home, ".config")).resolve("raftqueue");
    }

    private Path file(String name) {
        if (!Name.isValid(name)) {
            throw CommandFailure.usage(
                    "'" + name + "' is not a valid context name: use letters, digits, dot, dash and underscore");
        }
        return directory.resolve("context").resolve(name + SUFFIX);
    }

    private Path selection() {
        return directory.resolve("context.txt");
    }

    /** Returns the names in alphabetical order. */
    List<String> names() {
        Path all = directory.resolve("context");
        if (!Files.isDirectory(all)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(all)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(file -> file.endsWith(SUFFIX) && Name.isValid(file))
                    .map(file -> file.substring(0, file.length() - SUFFIX.length()))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw unreadable(all, e);
        }
    }

    Context read(String name) {
        Path file = file(name);
        try {
            return Context.of(NodeClient.Mapper.JSON
                    .reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(TextFile.read(file)));
        } catch (NoSuchFileException e) {
            String known = String.join(", ", names());
            throw CommandFailure.runtime("there is no context " + name + ": "
                    + (known.isEmpty()
                            ? "\"queue context save " + name + " --server=...\" creates it"
                            : "choose from " + known));
        } catch (JsonProcessingException e) { // its message may quote the token
            throw invalid(
                    name,
                    "malformed JSON"
                            + (e.getLocation() == null
                                    ? ""
                                    : " on line " + e.getLocation().getLineNr()));
        } catch (IllegalArgumentException e) {
            throw invalid(name, CommandFailure.oneLine(e));
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private CommandFailure invalid(String name, String reason) {
        return CommandFailure.runtime(file(name) + " is not a valid context: \"queue context save " + name
                + " --server=...\" recreates it (" + reason + ")");
    }

    /** Returns the name of the default context, or null if none is selected. */
    @Nullable
    String selected() {
        try {
            String name = TextFile.read(selection()).strip();
            return name.isEmpty() ? null : name;
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw unreadable(selection(), e);
        }
    }

    void save(String name, Context context) {
        write(file(name), context.json().toPrettyString() + "\n");
    }

    /**
     * @param name empty to select none
     */
    void select(String name) {
        if (!name.isEmpty()) {
            read(name);
        }
        write(selection(), name + "\n");
    }

    void remove(String name) {
        read(name);
        try {
            Files.delete(file(name));
        } catch (IOException e) {
            throw CommandFailure.runtime(file(name) + " cannot be deleted (" + e + "): delete it manually");
        }
        if (name.equals(selected())) {
            select("");
        }
    }

    private static void write(Path file, String text) {
        try {
            Files.createDirectories(file.getParent());
            PrivateFile.write(file, text);
        } catch (IOException e) {
            throw CommandFailure.runtime(
                    file + " cannot be written (" + e + "): set XDG_CONFIG_HOME to a writable directory");
        }
    }

    private static CommandFailure unreadable(Path file, IOException e) {
        return CommandFailure.runtime(file + " cannot be read (" + e + "): fix its permissions, or delete it");
    }
}
