package io.raftqueue.system.faults;

import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** The C libraries that inject faults into a process through {@code LD_PRELOAD}. */
final class PreloadLibrary {
    private PreloadLibrary() {}

    /** Returns the library that the resource {@code NAME.c} compiles to, and compiles it unless the directory has it. */
    static Path in(Path scratch, String name) throws IOException {
        Path library = scratch.toRealPath().resolve(name + ".so");
        if (Files.exists(library)) {
            return library;
        }
        Path source = Files.createTempFile(library.getParent(), name, ".c");
        Path unfinished = Files.createTempFile(library.getParent(), name, ".so");
        try (InputStream resource = PreloadLibrary.class.getResourceAsStream(name + ".c")) {
            Files.write(source, resource.readAllBytes());
            SystemCommand.run("cc", "-shared", "-fPIC", "-O2", "-o", unfinished.toString(), source.toString(), "-ldl");
            // Rename only when complete, because tests may run concurrently.
            return Files.move(unfinished, library);
        } finally {
            Files.deleteIfExists(source);
            Files.deleteIfExists(unfinished);
        }
    }
}
