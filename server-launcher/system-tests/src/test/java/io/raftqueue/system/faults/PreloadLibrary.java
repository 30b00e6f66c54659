package io.raftqueue.system.faults;

import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A C library that injects faults into a process through {@code LD_PRELOAD}.
 *
 * @param control the memory of the control file, which the library maps too
 */
record PreloadLibrary(Path file, Path controlFile, ByteBuffer control) {
    /** Creates the library of this name in the directory, with a new control file of this many zeros. */
    static PreloadLibrary in(Path scratch, String name, int controlBytes) throws IOException {
        Path file = compile(scratch, name);
        Path controlFile = Files.createTempFile(file.getParent(), name, "");
        try (FileChannel channel = FileChannel.open(controlFile, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer control = channel.map(FileChannel.MapMode.READ_WRITE, 0, controlBytes);
            return new PreloadLibrary(file, controlFile, control.order(ByteOrder.nativeOrder()));
        }
    }

    /** Returns the library that the resource {@code NAME.c} compiles to, and compiles it unless the directory has it. */
    private static Path compile(Path scratch, String name) throws IOException {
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
