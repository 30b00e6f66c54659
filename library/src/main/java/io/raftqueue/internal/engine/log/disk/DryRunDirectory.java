package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a directory without changing it, for inspection. New files are in memory, deleted ones are only hidden, and
 * writes to existing files are ignored.
 */
public final class DryRunDirectory implements DiskDirectory {
    private final DiskDirectory real;
    private final Map<String, Content> created = new HashMap<>();
    private final Set<String> deleted = new HashSet<>();

    public DryRunDirectory(DiskDirectory real) {
        this.real = real;
    }

    @Override
    public String path() {
        return real.path();
    }

    @Override
    public DiskFile create(String name) throws IOException {
        if (list().contains(name)) {
            throw new FileAlreadyExistsException(name);
        }
        Content content = new Content();
        created.put(name, content);
        return new InMemoryFile(name, content);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        Content content = created.get(name);
        if (content != null) {
            return new InMemoryFile(name, content);
        }
        if (deleted.contains(name)) {
            throw new NoSuchFileException(name);
        }
        return new RealFile(real.open(name));
    }

    /** Renames only files that were created in this dry run. */
    @Override
    public void rename(String from, String to) throws IOException {
        Content content = created.remove(from);
        if (content == null) {
            throw new NoSuchFileException(from, to, "it was not created in this dry run");
        }
        created.put(to, content);
    }

    @Override
    public void delete(String name) {
        created.remove(name);
        deleted.add(name);
    }

    @Override
    public List<String> list() throws IOException {
        Set<String> names = new TreeSet<>(real.list());
        names.removeAll(deleted);
        names.addAll(created.keySet());
        return List.copyOf(names);
    }

    @Override
    public void sync() {}

    /** Does not lock, so a running node is not disturbed. */
    @Override
    public @Nullable String lock(String owner) {
        return null;
    }

    @Override
    public @Nullable String lockedBy() throws IOException {
        return real.lockedBy();
    }

    @Override
    public long usableBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public long totalBytes() throws IOException {
        return real.totalBytes();
    }

    @Override
    public void close() {
        real.close();
    }

    private static final class Content {
        byte[] bytes = new byte[0];
        int size;
    }

    private record InMemoryFile(String name, Content content) implements DiskFile {
        @Override
        public long size() {
            return content.size;
        }

        @Override
        public int write(ByteBuffer source, long position) {
            int length = source.remaining();
            int end = Math.addExact(Math.toIntExact(position), length);
            if (end > content.bytes.length) {
                content.bytes = Arrays.copyOf(content.bytes, Math.max(end, 2 * content.bytes.length));
            }
            source.get(content.bytes, (int) position, length);
            content.size = Math.max(content.size, end);
            return length;
        }

        @Override
        public int read(ByteBuffer target, long position) {
            if (position >= content.size) {
                return -1;
            }
            int length = (int) Math.min(target.remaining(), content.size - position);
            target.put(content.bytes, (int) position, length);
            return length;
        }

        @Override
        public void force() {}

        @Override
        public void close() {}
    }

    private record RealFile(DiskFile file) implements DiskFile {
        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public int write(ByteBuffer source, long position) {
            int length = source.remaining();
            source.position(source.limit());
            return length;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void force() {}

        @Override
        public void close() {
            file.close();
        }
    }
}
